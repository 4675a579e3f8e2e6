"""The jobs that use Patroni's REST API and its keys in etcd."""
