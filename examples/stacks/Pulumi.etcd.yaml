# An etcd cluster whose members find each other through Serf; docs/workloads/etcd.md explains it.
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
