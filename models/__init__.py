"""Models of real systems. A model imports only the models in lower layers."""
