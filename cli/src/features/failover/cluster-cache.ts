import type { Session } from '@kubelab/failover';
import { type CacheSettings, ImageStore, type OpenCache } from '@kubelab/registry';
import { imageStorePath } from '@kubelab/supervisor/cluster';
import { messageOf } from '@kubelab/world/helpers';
import type { CommandHost } from '../../host/command-host.js';
import { openImageCache } from '../images/image-cache.adapter.js';
import { copySelfTests, type SelfTestCacheFile, selfTestCacheFileOf } from '../machine/containers.js';

interface Options extends Pick<Session, 'progress'> {
  readonly host: CommandHost;
  readonly dataDirectory: string;
  /** The directory in which temporary clusters are created. */
  readonly parent: string;
}

/**
 * Passes image layers and self-test results (whether an OCI runtime works on this machine) from one failover
 * test's temporary cluster to the next. Cache errors are printed as warnings, so no method rejects.
 */
export class ClusterCache {
  readonly #options: Options;
  #cache: OpenCache | undefined;

  constructor(options: Options) {
    this.#options = options;
  }

  /** Must be called before the cluster starts. */
  async open(settings: CacheSettings): Promise<void> {
    const { host, dataDirectory } = this.#options;
    try {
      this.#cache = await openImageCache(host, settings);
      await new ImageStore(host.world, imageStorePath(dataDirectory)).bindCache(this.#cache.binding);
      await copySelfTests(host, {
        from: this.#cachedSelfTestRecord(this.#cache),
        to: selfTestCacheFileOf(dataDirectory),
      });
    } catch (error) {
      this.#warn(`${messageOf(error)}; set KUBELAB_IMAGE_CACHE to another directory, or to 'off'`);
    }
  }

  async saveSelfTests(): Promise<void> {
    if (this.#cache === undefined) return;
    const { host, dataDirectory } = this.#options;
    const records = { from: selfTestCacheFileOf(dataDirectory), to: this.#cachedSelfTestRecord(this.#cache) };
    await copySelfTests(host, records).catch((error) => this.#warn(messageOf(error)));
  }

  /** Must be called after the cluster has stopped. */
  async close(): Promise<void> {
    const warning = await this.#cache?.close().catch(messageOf);
    if (warning) this.#warn(warning);
  }

  #cachedSelfTestRecord({ binding }: OpenCache): SelfTestCacheFile {
    return { path: `${binding.root}/self-tests.json`, directory: this.#options.parent };
  }

  #warn(text: string): void {
    this.#options.progress(`warning: image cache: ${text}`);
  }
}
