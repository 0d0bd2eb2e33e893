"""The parts of bench/storm.py: its sites, the boxes that they run on, their visitors, and the cases."""
