title: No faults
description: >-
  For scripted faults, and for checking that a design is stable without faults.
