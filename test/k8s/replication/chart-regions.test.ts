/** Installs `helm/keelson/examples/regions.yaml` as its header describes: three releases that form one cluster. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { RegionsService } from '../../../src/generated/keelson/region_admin.ts'
import { TestCa } from '../../support/certificates.ts'
import { eventually } from '../../support/eventually.ts'
import { at, chartFolder } from '../../support/kubernetes/chart.ts'
import { ControlPlane, skipLong as skip } from '../../support/kubernetes/control-plane.ts'
import { regionNames } from '../../support/regions.ts'

async function makePeerSecret(plane: ControlPlane): Promise<void> {
  const authority = new TestCa('test authority')
  const { cert, key } = authority.issue({
    cn: 'keelson',
    hosts: ['127.0.0.1', ...regionNames.map((region) => `*.keelson-${region}-peers.default.svc`)],
  })
  const files = [`tls.crt=${cert}`, `tls.key=${key}`, `ca.crt=${authority.cert}`]
  await plane.kubectl(
    'create',
    'secret',
    'generic',
    'keelson-regions-peer',
    ...files.map((file) => `--from-literal=${file}`),
  )
}

function install(plane: ControlPlane, region: string): Promise<string> {
  return plane.helm(
    ...['install', `keelson-${region}`, chartFolder, '-f', join(chartFolder, 'examples/regions.yaml')],
    `--set=extraFlags.c-raft-cluster=${region}`,
    `--set=nodeSelector.topology\\.kubernetes\\.io/region=${region}`,
  )
}

/** Returns a client for the region's Service, once all its pods are ready. */
async function clientOf(plane: ControlPlane, region: string): Promise<Client> {
  await plane.kubectl(
    'wait',
    '--for=jsonpath={.status.readyReplicas}=3',
    `statefulset/keelson-${region}`,
    '--timeout=3m',
  )
  return new Client({
    endpoints: [`${at(await plane.json('service', `keelson-${region}`), 'spec', 'clusterIP')}:2379`],
  })
}

test('three releases share one key space, which survives the removal and reinstall of one', { skip }, async () => {
  await using plane = await ControlPlane.up()
  const nodes = (await plane.kubectl('get', 'nodes', '-o', 'name')).trimEnd().split('\n')
  for (const [i, node] of nodes.entries()) {
    await plane.kubectl(
      'label',
      '--overwrite',
      node,
      `topology.kubernetes.io/region=${regionNames[i % regionNames.length]}`,
    )
  }
  await makePeerSecret(plane)
  for (const region of regionNames) await install(plane, region)
  await using east = await clientOf(plane, 'east')
  const sizes = await eventually('every region has a region leader', async () => {
    const { regions } = await east.call(RegionsService.methods.regionList, {})
    return regions.every(({ speaker }) => speaker !== 0n) ? regions.map(({ members }) => members.length) : undefined
  })
  assert.deepEqual(sizes, [3, 3, 3])
  await plane.helm('test', 'keelson-south')
  await plane.helm('uninstall', 'keelson-south', '--cascade=foreground', '--wait')
  await eventually('a put without south', () => east.kv.put('greeting', 'hello'))
  await install(plane, 'south')
  await using south = await clientOf(plane, 'south')
  assert.equal(String((await eventually('a read in south', () => south.kv.get('greeting'))).kvs[0]?.value), 'hello')
})
