import { Client, type ClientOptions } from '../../../client/index.ts'
import { Transport } from '../../../client/transport.ts'

/** Creates a client whose errors have only etcd's text, as etcdctl prints them. keelsonctl prints a cause on its own line. */
export function createClient(options: ClientOptions): Client {
  return new Client(new Transport(options))
}
