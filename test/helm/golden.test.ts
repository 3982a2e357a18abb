/**
 * Checks the rendered files (the golden files and `deploy/manifests`) without needing Helm. `chart.test.ts` checks that
 * they are up to date.
 */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { parseFlags } from '../../src/platform/command-line/flags.ts'
import { runtimeEnvironment } from '../../src/server/app/runtime-environment.ts'
import { parseCommandLine } from '../../src/server/config/command-line.ts'
import { parseControllerArgs } from '../../src/server/config/controller-config.ts'
import { checkInitialCluster } from '../../src/server/config/initial-cluster.ts'
import { program } from '../../src/tools/keelsonctl/program.ts'
import { loadCommands } from '../../src/tools/keelsonctl/shared/lazy-program.ts'
import { findCommand } from '../../src/tools/keelsonctl/shared/program.ts'
import { at, goldenFolder, type Manifest, manifestsFile, parseManifests, root } from '../support/kubernetes/chart.ts'
import { grantedPermissions, requiredPermissions } from '../support/kubernetes/permissions.ts'

type Labels = Readonly<Record<string, string>>

interface Container {
  readonly name: string
  readonly image: string
  readonly command?: readonly string[]
  readonly args?: readonly string[]
  readonly env?: readonly { readonly name: string; readonly value?: string }[]
  readonly ports?: readonly { readonly name: string; readonly containerPort: number }[]
  readonly volumeMounts?: readonly { readonly name: string; readonly mountPath: string }[]
  readonly resources?: { readonly requests?: object; readonly limits?: { readonly memory?: string } }
  readonly securityContext?: unknown
  readonly startupProbe?: Probe
  readonly livenessProbe?: Probe
  readonly readinessProbe?: Probe
}

interface Probe {
  readonly httpGet: { readonly port: string }
}

interface PodSpec {
  readonly automountServiceAccountToken: boolean
  readonly enableServiceLinks: boolean
  readonly containers: readonly Container[]
  readonly volumes: readonly { readonly name: string }[]
  readonly securityContext: Readonly<Record<string, unknown>>
  readonly serviceAccountName: string
}

interface Pod {
  readonly of: string
  readonly labels: Labels
  readonly spec: PodSpec
  readonly claims: readonly string[]
}

interface Service {
  readonly selector: Labels
  readonly ports: readonly { readonly name: string; readonly targetPort: string }[]
}

const rendered = new Map<string, readonly Manifest[]>(
  [...readdirSync(goldenFolder).map((name) => join(goldenFolder, name)), manifestsFile].map((file) => [
    file.slice(root.length),
    parseManifests(readFileSync(file, 'utf8')),
  ]),
)

function podOf(manifest: Manifest): Pod | undefined {
  const of = `${manifest.kind} ${manifest.metadata.name}`
  if (manifest.kind === 'Pod') {
    return { of, labels: manifest.metadata.labels ?? {}, spec: at(manifest, 'spec'), claims: [] }
  }
  const path = {
    StatefulSet: ['spec', 'template'],
    Deployment: ['spec', 'template'],
    Job: ['spec', 'template'],
    CronJob: ['spec', 'jobTemplate', 'spec', 'template'],
  }[manifest.kind]
  if (path === undefined) return undefined
  const spec = at<{ readonly volumeClaimTemplates?: readonly Manifest[] }>(manifest, 'spec')
  const claims = (spec.volumeClaimTemplates ?? []).map(({ metadata }) => metadata.name)
  const labels = at<Labels>(manifest, ...path, 'metadata', 'labels')
  return { of, labels, spec: at(manifest, ...path, 'spec'), claims }
}

function podsOf(manifests: readonly Manifest[]): readonly Pod[] {
  return manifests.flatMap((manifest) => podOf(manifest) ?? [])
}

function matches(selector: Labels, labels: Labels): boolean {
  return Object.entries(selector).every(([name, value]) => labels[name] === value)
}

function find(manifests: readonly Manifest[], kind: string): Manifest | undefined {
  return manifests.find((manifest) => manifest.kind === kind)
}

function findController(manifests: readonly Manifest[]): Manifest | undefined {
  const ofController = manifests.filter(
    ({ metadata }) => metadata.labels?.['app.kubernetes.io/component'] === 'controller',
  )
  return find(ofController, 'Deployment')
}

/** Expands `$(POD_NAME)` as the kubelet does. */
function argsOf(pod: Pod): readonly string[] {
  const { args = [] } = pod.spec.containers[0] ?? {}
  return args.map((word) => word.replaceAll('$(POD_NAME)', 'keelson-0').replaceAll('$(POD_NAMESPACE)', 'keelson'))
}

for (const [file, manifests] of rendered) {
  test(`${file}: names and labels are valid, and names are unique per kind`, () => {
    const seen = new Set<string>()
    for (const { apiVersion, kind, metadata } of manifests) {
      const id = `${apiVersion} ${kind} ${metadata.name}`
      assert.ok(!seen.has(id), `${id} twice`)
      seen.add(id)
      // Cluster-scoped names are prefixed with the namespace.
      const name = kind.startsWith('ValidatingAdmission') ? metadata.name.replace(/^keelson\./, '') : metadata.name
      assert.match(name, /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/, id)
      for (const label of ['name', 'instance', 'component', 'version']) {
        assert.ok(metadata.labels?.[`app.kubernetes.io/${label}`], `${id} has no label ${label}`)
      }
      for (const [label, value] of Object.entries(metadata.labels ?? {})) {
        assert.equal(typeof value, 'string', `${id}: ${label} must be text`)
      }
    }
  })

  test(`${file}: selectors match pods and do not depend on versions`, () => {
    const pods = podsOf(manifests)
    for (const manifest of manifests) {
      const { kind, metadata } = manifest
      if (kind === 'StatefulSet' || kind === 'Deployment') {
        const selector = at<Labels>(manifest, 'spec', 'selector', 'matchLabels')
        assert.ok(matches(selector, podOf(manifest)?.labels ?? {}), `${kind} ${metadata.name}`)
        assert.equal(pods.filter(({ labels }) => matches(selector, labels)).length, 1, `${kind} ${metadata.name}`)
        // A version in the pod labels would restart all pods on every chart version bump.
        const labels = Object.keys(podOf(manifest)?.labels ?? {})
        assert.ok(!labels.some((label) => /version|chart/.test(label)), `${kind} ${metadata.name}`)
      }
      if (kind === 'PodDisruptionBudget') {
        const selector = at<Labels>(manifest, 'spec', 'selector', 'matchLabels')
        assert.ok(pods.some(({ labels }) => matches(selector, labels)))
      }
      if (kind === 'NetworkPolicy') {
        const selector = at<Labels>(manifest, 'spec', 'podSelector', 'matchLabels')
        const found = pods.filter(({ labels }) => matches(selector, labels))
        assert.equal(found.length, 1, metadata.name)
        const ports = at<readonly { readonly ports: readonly { readonly port: string }[] }[]>(
          manifest,
          'spec',
          'ingress',
        )
        for (const { port } of ports.flatMap((rule) => rule.ports)) assertPort(found[0], port)
      }
    }
  })

  test(`${file}: services and monitors refer to existing pod ports`, () => {
    const pods = podsOf(manifests)
    const services = manifests.filter(({ kind }) => kind === 'Service')
    for (const service of services) {
      const { selector, ports } = at<Service>(service, 'spec')
      const pod = pods.find(({ labels }) => matches(selector, labels))
      for (const { targetPort } of ports) assertPort(pod, targetPort)
    }
    for (const monitor of manifests.filter(({ kind }) => kind === 'ServiceMonitor')) {
      const selector = at<Labels>(monitor, 'spec', 'selector', 'matchLabels')
      const found = services.filter(({ metadata }) => matches(selector, metadata.labels ?? {}))
      assert.equal(found.length, 1, `${monitor.metadata.name}: each pod is to be read once`)
      const names = at<Service>(found[0], 'spec').ports.map(({ name }) => name)
      const endpoints = at<readonly { readonly port: string }[]>(monitor, 'spec', 'endpoints')
      for (const { port } of endpoints) assert.ok(names.includes(port), port)
    }
  })

  test(`${file}: every pod spec is complete and meets the restricted Pod Security Standard`, () => {
    const accounts = manifests.filter(({ kind }) => kind === 'ServiceAccount').map(({ metadata }) => metadata.name)
    for (const { of, spec, claims, labels } of podsOf(manifests)) {
      const volumes = [...spec.volumes.map(({ name }) => name), ...claims]
      assert.equal(new Set(volumes).size, volumes.length, `${of}: a volume twice`)
      assert.equal(spec.securityContext['runAsNonRoot'], true, of)
      assert.deepEqual(spec.securityContext['seccompProfile'], { type: 'RuntimeDefault' }, of)
      const openshift = file.includes('openshift')
      assert.equal('runAsUser' in spec.securityContext, !openshift, of)
      assert.equal('fsGroup' in spec.securityContext, !openshift, of)
      assert.equal(spec.automountServiceAccountToken, labels['app.kubernetes.io/component'] === 'controller', of)
      assert.equal(spec.enableServiceLinks, false, `${of}: KEELSON_PORT would be taken for a flag`)
      assert.ok(accounts.includes(spec.serviceAccountName) || spec.serviceAccountName === 'existing', of)
      for (const container of spec.containers) {
        assert.match(container.image, /^\S+(:[\w.]+|@sha256:[0-9a-f]{64})$/)
        assert.ok(!container.image.endsWith(':latest'))
        assert.deepEqual(container.securityContext, {
          allowPrivilegeEscalation: false,
          readOnlyRootFilesystem: true,
          capabilities: { drop: ['ALL'] },
        })
        assert.ok(container.resources?.limits?.memory !== undefined, `${of}: no limit of memory`)
        for (const { name } of container.volumeMounts ?? []) assert.ok(volumes.includes(name), `${of}: volume ${name}`)
        for (const probe of [container.startupProbe, container.livenessProbe, container.readinessProbe]) {
          if (probe !== undefined)
            assert.ok(
              container.ports?.some(({ name }) => name === probe.httpGet.port),
              of,
            )
        }
      }
    }
  })

  test(`${file}: members and the controller accept their flags`, () => {
    const set = find(manifests, 'StatefulSet')
    assert.ok(set !== undefined)
    const member = podOf(set)
    assert.ok(member !== undefined)
    const commandLine = parseCommandLine(argsOf(member), {}, assert.fail)
    assert.ok(commandLine.kind === 'run', JSON.stringify(commandLine))
    const { config } = commandLine
    assert.equal(config.name, 'keelson-0')
    const grace = at<number>(set, 'spec', 'template', 'spec', 'terminationGracePeriodSeconds')
    const deployment = findController(manifests)
    if (deployment === undefined) {
      assert.equal(config.initialCluster.length, at<number>(set, 'spec', 'replicas'))
      return
    }
    assert.equal(checkInitialCluster(config), undefined)
    assert.ok(argsOf(member).includes(`--termination-grace-period=${grace}s`))
    const controller = podOf(deployment)
    assert.ok(controller !== undefined)
    const parsed = parseControllerArgs(argsOf(controller), { env: {}, podNamespace: '', hostName: 'h', pid: 1 })
    assert.ok('config' in parsed, JSON.stringify(parsed))
    assert.equal(parsed.config.statefulSet, set.metadata.name)
    // The controller identifies pods by their advertised URL, so both sides must format it identically.
    const service = at<string>(set, 'spec', 'serviceName')
    const url = parsed.config.peerUrl
      .replace('{pod}', 'keelson-0')
      .replace('{service}', service)
      .replace('{namespace}', 'keelson')
    assert.deepEqual(
      config.advertisePeerUrls.map(({ text }) => text),
      [url],
    )
    const { peerTls, certificates } = parsed.config
    const made = certificates?.hosts.peer?.includes(`*.${service}.keelson.svc`) ?? false
    if (url.startsWith('https:')) assert.ok(made || peerTls.caFile !== '')
  })

  test(`${file}: keelsonctl accepts the CronJobs' commands`, async () => {
    for (const { of, spec } of podsOf(manifests.filter(({ kind }) => kind === 'CronJob'))) {
      const [name, ...words] = spec.containers[0]?.command ?? []
      assert.equal(name, 'keelsonctl')
      const asked = findCommand(await loadCommands(program), words)
      assert.ok(asked.kind === 'command')
      const { values, args } = parseFlags(asked.words, asked.command.flags)
      if (of.endsWith('-defrag')) {
        assert.equal(values['rolling'], true)
        continue
      }
      assert.equal(values['keep'], 28)
      assert.match(args.join(' '), /^(\/backup|s3:\/\/backups\/berlin\/keelson)\/keelson-\{time\}\.db(\.age)?$/)
    }
  })

  test(`${file}: Services declare their protocols, and peer and client ports are opaque TCP`, () => {
    for (const service of manifests.filter(({ kind }) => kind === 'Service')) {
      for (const port of at<Service>(service, 'spec').ports) {
        assert.equal(at(port, 'appProtocol'), ['peer', 'client'].includes(port.name) ? 'tcp' : 'http')
      }
    }
  })

  test(`${file}: a stuck Job cannot block its CronJob, and each claim has a consumer at install`, () => {
    for (const cronJob of manifests.filter(({ kind }) => kind === 'CronJob')) {
      assert.ok(at<number>(cronJob, 'spec', 'jobTemplate', 'spec', 'activeDeadlineSeconds') > 0)
    }
    const jobs = manifests.filter((each) => each.kind === 'Job' && !JSON.stringify(each).includes('helm.sh/hook'))
    for (const { metadata } of manifests.filter(({ kind }) => kind === 'PersistentVolumeClaim')) {
      assert.ok(JSON.stringify(jobs).includes(`"claimName":"${metadata.name}"`), metadata.name)
    }
  })

  test(`${file}: the StatefulSet has the settings that scaling relies on`, () => {
    const set = find(manifests, 'StatefulSet')
    assert.equal(at(set, 'spec', 'podManagementPolicy'), 'Parallel')
    const headless = manifests.find(({ metadata }) => metadata.name === at(set, 'spec', 'serviceName'))
    assert.equal(at(headless, 'spec', 'clusterIP'), 'None')
    assert.equal(at(headless, 'spec', 'publishNotReadyAddresses'), true)
    const policy = at<Readonly<Record<string, unknown>>>(set, 'spec')['persistentVolumeClaimRetentionPolicy']
    if (policy !== undefined) assert.equal(at(policy, 'whenScaled'), 'Retain')
    if (file.includes('gitops')) assert.ok(!('replicas' in at<object>(set, 'spec')))
    const env = podOf(set as Manifest)?.spec.containers[0]?.env ?? []
    for (const [name, value] of Object.entries(runtimeEnvironment))
      assert.deepEqual(env.find((row) => row.name === name)?.value, value)
  })

  test(`${file}: the Role grants exactly the permissions that the controller uses`, () => {
    const role = find(manifests, 'Role')
    const controller = podsOf([findController(manifests) ?? []].flat())[0]
    assert.equal(role === undefined, controller === undefined)
    if (role === undefined || controller === undefined) return
    // A generated Secret of a user takes the same calls as the lifecycle Secret.
    const annotations = at<Record<string, string>>(find(manifests, 'StatefulSet'), 'metadata', 'annotations')
    const access = annotations['keelson/access']
    const forUsers = access?.includes('"generate":true') ? ['--create-lifecycle-secret=true'] : []
    const granted = grantedPermissions(at(role, 'rules'))
    const forCas = annotations['keelson/authorities'] === undefined ? [] : ['/secrets get named']
    const required = [...requiredPermissions([...argsOf(controller), ...forUsers], annotations), ...forCas]
    assert.deepEqual(granted, [...new Set(required)].sort())
  })
}

function assertPort(pod: Pod | undefined, port: string): void {
  const names = pod?.spec.containers.flatMap(({ ports = [] }) => ports.map(({ name }) => name)) ?? []
  assert.ok(names.includes(port), `no port ${port} in ${pod?.of}: ${names.join(', ')}`)
}
