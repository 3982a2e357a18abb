/** `npm run tools -- older-etcd`: builds etcd and etcdutl 3.5 and 3.6, which the replica tests follow and feed. */
import { olderPrograms } from '../support/etcd-programs.ts'
import { buildEtcd } from './build-etcd.ts'

for (const [release, output] of Object.entries(olderPrograms)) {
  buildEtcd(`etcd-${release}-module`, output, ['etcd', 'etcdutl'])
}
