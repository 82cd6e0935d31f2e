"""The simulation kernel: clock, observable state, random streams, faults, network and trace."""
