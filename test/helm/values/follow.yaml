# A replica of an etcd cluster that requires a client certificate and a password.
follow:
  endpoints: ['https://etcd-1.example:2379', 'https://[2001:db8::7]:2379']
  tlsSecret: etcd-client
  authSecret: etcd-client
