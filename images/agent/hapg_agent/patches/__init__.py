"""The code that the patches in images/patroni/patches call. It runs in the process of Patroni."""
