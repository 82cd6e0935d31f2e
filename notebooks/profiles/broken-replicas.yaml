title: The clean lab, where nobody notices a broken replica until it is promoted
extends: clean-lab
faults:
  latent-fault: {noticed: when-used}
