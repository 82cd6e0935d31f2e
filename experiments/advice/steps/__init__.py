"""The steps of the advice: their record, order, costs and vetoes, and the alternative to them."""
