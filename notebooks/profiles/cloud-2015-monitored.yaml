title: The cloud of 2015, where monitoring notices a broken replica at once
extends: cloud-2015
faults:
  latent-fault: {noticed: at-once}
