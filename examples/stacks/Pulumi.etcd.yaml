# An etcd cluster whose members find each other through Serf; docs/cluster/etcd.md explains it.
config:
  serf:groups:
    etcd:
      count: 3
      workload:
        build: examples/etcd
        port: 2379
        joinFirst: true
        checkCommand: etcdctl get health
        startTimeout: 180
        volumes: { data: /var/lib/etcd }
