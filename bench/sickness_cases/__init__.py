"""The cases of bench/sickness.py. Each module with a list `CASES` adds its own; frame.py has the interface."""
