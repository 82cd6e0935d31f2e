"""SVG diagrams of a design, in its initial state or at one moment of a trial.

topology   the parts of a design: sites, hosts, programs, replication and monitoring
layout     the position of each part, which never changes during a trial
scene      the state of a design at each moment of a trial
drawing    a topology, a layout and a scene combined into shapes
html       the shapes rendered as SVG
slide      the shapes rendered with matplotlib
"""
