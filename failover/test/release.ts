// A fixture that runs upgrades against a real API, without the rest of a failover test.
import type { Client } from '@kubelab/client';
import type { KnownCluster } from '@kubelab/supervisor/cluster';
import type { WireClient } from '@kubelab/wire';
import type { FailoverTest } from '../src/contract.js';
import { Release } from '../src/extended/release.js';
import { withPatchedObjects } from '../src/extended/versions.js';
import { readFailoverTest } from '../src/file/read.js';
import type { TestHost } from '../src/host.js';
import { TestImages } from '../src/install/images.js';
import { createRenderer } from '../src/install/renderer.js';
import { LoadMonitor } from '../src/schedule/load.js';
import { ApplicationSecrets } from '../src/secrets.js';
import type { Session } from '../src/session.js';
import { unreachableCluster } from './host.js';

interface ReleaseSetup {
  readonly host: TestHost;
  readonly api: Client;
  /** The folder with the cluster's `kubeconfig`. */
  readonly dataDirectory: string;
  /** The user's Helm runs only against a temporary cluster. */
  readonly isTemporary: boolean;
  /** At least `manifests` and `upgradeFrom`. */
  readonly scenario: object;
  /** Changes the current version, like `--try-fixes`. */
  readonly patch?: (objects: FailoverTest['objects']) => FailoverTest['objects'];
}

/** Returns a release whose previous version is not installed yet. */
export async function createRelease(setup: ReleaseSetup): Promise<Release> {
  const { host, api, dataDirectory, isTemporary, scenario, patch = (objects) => objects } = setup;
  const text = JSON.stringify({ workload: 'deployment/web', client: { image: 'client' }, ...scenario });
  const source = { path: host.resolvePath('test.yaml'), text };
  const test = await readFailoverTest(host.world.disk, source, { renderer: createRenderer(host) });
  const session: Session = {
    host,
    api,
    test: { ...withPatchedObjects(test, patch(test.objects)), client: undefined, workloads: [] },
    access: { ...unreachableCluster, read: async () => ({ cluster: { dataDirectory } }) as KnownCluster },
    engine: {} as WireClient,
    hasLocalImages: true,
    probe: {},
    secrets: new ApplicationSecrets(),
    load: new LoadMonitor(host.world),
    signal: new AbortController().signal,
    progress: () => {},
    warn: () => {},
  };
  return new Release(session, { isTemporary, images: new TestImages(session) });
}
