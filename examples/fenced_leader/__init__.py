"""A fenced leader: leases in etcd, and a counter in PostgreSQL."""
