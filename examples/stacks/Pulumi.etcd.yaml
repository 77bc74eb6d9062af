# An etcd cluster whose members find each other through Serf; docs/workloads/etcd.md explains it.
config:
  serf:groups:
    etcd:
      count: &count "3"
      tags: { count: *count }
      workload:
        build: examples/etcd
        port: 2379
        joinFirst: true
        checkCommand: etcdctl endpoint health
        startTimeout: 180
        volumes: { data: /var/lib/etcd }
