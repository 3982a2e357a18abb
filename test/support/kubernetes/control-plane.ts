/**
 * A real Kubernetes control plane on this machine, whose pods are processes: see `plane/README.md`. Its binaries are
 * built once, which takes ten minutes: see `main.ts`.
 */
import { execFile } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdtemp, readFile, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { eventually } from '../eventually.ts'
import { isFullForm } from '../full-form.ts'
import { goToolEnv } from '../go-environment.ts'
import { commandOutput } from '../run-command.ts'
import { KubeApi } from './kube-api.ts'

const run = promisify(execFile)
const root = fileURLToPath(new URL('../../..', import.meta.url))
const images = fileURLToPath(new URL('../../k8s/images.json', import.meta.url))
const upLimitMs = 180_000
/** The pause between two polls of the API server. */
export const apiPollMs = 400

/** Like `eventually`, with a pause of `apiPollMs` after each attempt that fails or returns undefined. */
export function pollApi<T>(what: string, ask: () => Promise<T | undefined>): Promise<T> {
  return eventually(what, async () => {
    let result: T | undefined
    try {
      result = await ask()
      return result
    } finally {
      if (result === undefined) await pause(apiPollMs)
    }
  })
}

/** The path of one of the control plane's scripts. */
export function script(name: 'build' | 'up' | 'down' | 'fault' | 'smoke'): string {
  return join(root, 'test/k8s/plane', `${name}.sh`)
}

/** The directory of the control plane's binaries. */
export function programsFolder(): string {
  return process.env['KEELSON_K8S_BIN'] ?? join(tmpdir(), 'keelson-k8s-bin')
}

/** Returns why no control plane can run here, or undefined if one can. */
export function controlPlaneMissing(): string | undefined {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return 'pods as processes need Linux and root'
  if (!existsSync(join(programsFolder(), 'kube-apiserver'))) {
    return `no programs in ${programsFolder()}: npm run suite -- kubernetes builds them (ten minutes, needs Go)`
  }
  return existsSync(join(root, 'dist/cli/keelson-controller.js')) ? undefined : 'dist is missing: npm run build'
}

/** Skip reasons for the short form, which CI runs on every change, and for the full form. */
export const skip: string | false = controlPlaneMissing() ?? false
export const full = isFullForm
export const skipLong: string | false = skip || (full ? false : 'only in the full form: npm run suite -- kubernetes')

/** Image definitions by name, in the format of `plane/README.md`. */
export type Images = Readonly<Record<string, object>>

export interface Pod {
  readonly name: string
  readonly uid: string
  readonly ip: string
  readonly ready: boolean
  readonly terminating: boolean
  readonly restarts: number
}

export interface Event {
  readonly reason: string
  readonly message: string
}

export class ControlPlane implements AsyncDisposable {
  readonly #work: string
  readonly #api: KubeApi

  private constructor(work: string) {
    this.#work = work
    this.#api = new KubeApi(this.kubeconfig, 4)
  }

  /**
   * @param programs the directory of the binaries
   * @param extraImages take precedence over those of `images.json`
   * @param options further options of `up.sh`
   */
  static async up(
    programs = programsFolder(),
    extraImages: Images = {},
    options: readonly string[] = [],
  ): Promise<ControlPlane> {
    const work = await mkdtemp(join(tmpdir(), 'keelson-k8s-'))
    // The pods run the same Node.js as the tests.
    const env = { ...goToolEnv, KEELSON_NODE: process.execPath }
    const extra = join(work, 'extra-images.json')
    await writeFile(extra, JSON.stringify({ images: extraImages }))
    const words = [programs, work, '--images', extra, '--images', images, ...options]
    await run(script('up'), words, { env, timeout: upLimitMs })
    return new ControlPlane(work)
  }

  get kubeconfig(): string {
    return join(this.#work, 'kubeconfig')
  }

  async kubectl(...words: readonly string[]): Promise<string> {
    const { stdout } = await run(join(programsFolder(), 'kubectl'), [`--kubeconfig=${this.kubeconfig}`, ...words], {
      env: goToolEnv,
      maxBuffer: 64 * 1024 * 1024,
      timeout: upLimitMs,
    })
    return stdout
  }

  /** Runs the Helm that was built with the control plane. */
  async helm(...words: readonly string[]): Promise<string> {
    const access = `--kubeconfig=${this.kubeconfig}`
    const { stdout } = await run(join(programsFolder(), 'helm'), [access, ...words], {
      env: goToolEnv,
      timeout: upLimitMs,
    })
    return stdout
  }

  /** Injects a fault by running `fault.sh` with these arguments. */
  async fault(...words: readonly string[]): Promise<void> {
    await commandOutput('bash', ['-c', `. ${this.#work}/env.sh && exec ${script('fault')} "$@"`, 'fault', ...words])
  }

  /** Until `resumeApi`, the API server accepts connections but never responds. */
  async suspendApi(): Promise<void> {
    process.kill(await this.#pidOf('kube-apiserver'), 'SIGSTOP')
  }

  async resumeApi(): Promise<void> {
    process.kill(await this.#pidOf('kube-apiserver'), 'SIGCONT')
  }

  /** Kills kube-controller-manager, and returns the command line that starts it again. */
  async killControllers(): Promise<string[]> {
    const pid = await this.#pidOf('kube-controller-manager')
    const command = await readFile(`/proc/${pid}/cmdline`, 'utf8')
    process.kill(pid, 'SIGKILL')
    return command.split('\0').slice(0, -1)
  }

  async #pidOf(program: string): Promise<number> {
    // The file holds the pid and the process's start time.
    const [pid] = (await readFile(join(this.#work, 'pids', program), 'utf8')).split(' ')
    return Number(pid)
  }

  /** The private network namespace that joins the pods, and the API server's address in it. */
  async network(): Promise<{ readonly namespace: string; readonly gateway: string }> {
    const index = Number(await readFile(join(this.#work, 'index'), 'utf8'))
    const endpoint = ['endpointslice', 'kubernetes', '-o', 'jsonpath={.endpoints[0].addresses[0]}']
    return { namespace: `mk8s-${index}`, gateway: await this.kubectl('get', ...endpoint) }
  }

  /** Limits traffic to this pod to `rate`, in `tc` syntax, for the rest of its life. */
  async slow({ ip }: Pod, rate: string): Promise<void> {
    const port = `pod${ip.split('.').slice(2).join('.')}`
    const shaper = `dev ${port} root tbf rate ${rate} burst 32kb latency 400ms`
    await commandOutput('bash', ['-c', `. ${this.#work}/env.sh && ip netns exec $MK8S_NETWORK tc qdisc add ${shaper}`])
  }

  /** Creates or updates these objects. */
  async apply(...items: readonly object[]): Promise<void> {
    const file = join(this.#work, `${randomUUID()}.json`)
    await writeFile(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
    await this.kubectl('apply', '--server-side', '--filename', file)
  }

  async json(...words: readonly string[]): Promise<Record<string, unknown>> {
    return JSON.parse(await this.kubectl('get', ...words, '-o', 'json')) as Record<string, unknown>
  }

  /** Reads what the tests poll without kubectl, whose starts would take most of a processor from the pods. */
  async #read<T>(group: string, resource: string): Promise<T> {
    return JSON.parse(await this.#api.text(`/${group}/namespaces/default/${resource}`))
  }

  async pods(app: string): Promise<Pod[]> {
    const { items } = await this.#read<{ items: RawPod[] }>('api/v1', `pods?labelSelector=app=${app}`)
    return items.map(({ metadata, status }) => ({
      name: metadata.name,
      uid: metadata.uid,
      ip: status.podIP ?? '',
      ready: status.conditions?.some(({ type, status: is }) => type === 'Ready' && is === 'True') ?? false,
      terminating: metadata.deletionTimestamp !== undefined,
      restarts: status.containerStatuses?.[0]?.restartCount ?? 0,
    }))
  }

  /** The controller's events, oldest first. */
  async events(): Promise<Event[]> {
    const { items } = await this.#read<{ items: RawEvent[] }>(
      'api/v1',
      'events?fieldSelector=reportingComponent=keelson-controller',
    )
    return items
      .sort((a, b) => (a.eventTime < b.eventTime ? -1 : 1))
      .map(({ reason, message }) => ({ reason, message }))
  }

  /** Reads a path below the namespace `default` in the core API group, such as `secrets/keelson-root`. */
  readCore(resource: string): Promise<Record<string, unknown>> {
    return this.#read('api/v1', resource)
  }

  statefulSet(): Promise<RawSet> {
    return this.#read('apis/apps/v1', 'statefulsets/keelson')
  }

  /** The controller's status annotation on the StatefulSet: `3/3 voters, leader keelson-0, synced`. */
  async membershipSummary(): Promise<string> {
    const { metadata } = await this.statefulSet()
    return metadata.annotations?.['keelson/membership'] ?? ''
  }

  /** Waits until membership has converged, and returns the elapsed seconds. */
  async settled(voters: number, limitMs = 120_000): Promise<number> {
    const startMs = performance.now()
    await eventually(
      `${voters} voters, synced`,
      async () => {
        const membershipSummary = await this.membershipSummary()
        if (
          membershipSummary.startsWith(`${voters}/${voters} voters, leader`) &&
          membershipSummary.endsWith(', synced')
        )
          return true
        await pause(apiPollMs)
        throw new Error(membershipSummary)
      },
      limitMs,
    )
    return Math.round((performance.now() - startMs) / 100) / 10
  }

  scale(replicas: number): Promise<string> {
    return this.kubectl('scale', 'statefulset', 'keelson', `--replicas=${replicas}`)
  }

  /** Returns the directory that backs a claim. */
  async volumeOf(claim: string): Promise<string> {
    const volume = await this.kubectl('get', 'pvc', claim, '-o', 'jsonpath={.spec.volumeName}')
    return join(this.#work, 'volumes', volume.trim())
  }

  /** Returns a container's log across all its restarts, even after the pod is gone. */
  async logsOf(pod: string, uid: string): Promise<string> {
    const folder = join(this.#work, 'logs', `default_${pod}_${uid}`, 'keelson')
    return readFile(join(folder, '0.log'), 'utf8')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#api[Symbol.dispose]()
    await run(script('down'), [this.#work, '--purge'], { timeout: upLimitMs })
  }
}

interface RawSet {
  readonly metadata: { readonly generation: number; readonly annotations?: Readonly<Record<string, string>> }
  readonly status: Readonly<
    Partial<Record<'observedGeneration' | 'replicas' | 'updatedReplicas' | 'readyReplicas', number>>
  >
}

interface RawPod {
  readonly metadata: { readonly name: string; readonly uid: string; readonly deletionTimestamp?: string }
  readonly status: {
    readonly podIP?: string
    readonly conditions?: readonly { readonly type: string; readonly status: string }[]
    readonly containerStatuses?: readonly { readonly restartCount: number }[]
  }
}

interface RawEvent {
  readonly reason: string
  readonly message: string
  readonly eventTime: string
}
