import { etcdMissing } from '../../../support/etcd-process.ts'
import { startFaultyEtcd } from './faulty-etcd.ts'
import { defineFailoverTable } from './table.ts'

defineFailoverTable('etcd', startFaultyEtcd, { skip: etcdMissing() ?? false })
