"""etcd's keys and members."""
