# The stack that `vagrant up` deploys in its virtual machine.
config:
  serf:subnet: 172.30.0.0/24
  serf:gossipPort: 7946
  serf:rpcPort: 7373
  # The virtual machine's address, so that an agent on your own machine can join the cluster.
  serf:advertise: 172.20.20.10
