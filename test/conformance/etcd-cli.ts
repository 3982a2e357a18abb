/**
 * `npm run tools -- etcd`: builds etcd 3.7.5, etcdctl and etcdutl, for the tests that compare with them. They are built
 * once into `~/.cache/keelson` (or under `XDG_CACHE_HOME`).
 */
import { cachedPrograms } from '../support/etcd-programs.ts'
import { buildEtcd } from './build-etcd.ts'

buildEtcd('etcd-module', cachedPrograms, ['etcd', 'etcdctl', 'etcdutl'])
