/** What runs in a sandbox before its scenarios start. Each environment has a directory of scenarios with its name. */
import type { ImageStore } from './images.ts'
import { chartImage, dockerImage, script, systemdImage } from './names.ts'
import { cniPlugins } from './programs.ts'
import type { Runtime, Sandbox } from './sandbox.ts'

interface Environment {
  readonly runtime: Runtime
  /** Runs after the runtime has started and has Keelson's image. */
  readonly prepare?: (sandbox: Sandbox, store: ImageStore) => Promise<void>
}

export const environments = {
  docker: { runtime: 'docker', prepare: (sandbox, store) => sandbox.load(store, store.buildSystemd(), systemdImage) },
  kubernetes: { runtime: 'containerd', prepare: (sandbox) => sandbox.run(script('kubernetes')) },
  // The scenario runs `kubeadm init` itself.
  kubeadm: {
    runtime: 'containerd',
    prepare: (sandbox, store) => sandbox.load(store, store.buildControlPlane(), 'localhost/control-plane:local'),
  },
} satisfies Record<string, Environment>

export type EnvironmentName = keyof typeof environments

export function loadKeelson(sandbox: Sandbox, store: ImageStore, image: string): Promise<void> {
  return sandbox.load(store, image, sandbox.runtime === 'docker' ? dockerImage : chartImage)
}

export async function startEnvironment(
  name: EnvironmentName,
  sandbox: Sandbox,
  { store, keelson, shared }: { store: ImageStore; keelson: string; shared?: readonly string[] },
): Promise<void> {
  const { runtime, prepare }: Environment = environments[name]
  await sandbox.start(runtime, shared)
  if (runtime === 'docker') await sandbox.run(script('docker'))
  else {
    await sandbox.run(script('containerd'), cniPlugins)
    await sandbox.load(store, store.buildPause(), 'localhost/pause:local')
  }
  await loadKeelson(sandbox, store, keelson)
  await prepare?.(sandbox, store)
}
