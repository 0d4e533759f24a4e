import { adminName, isIntermediate, needsRenewal, type Validity, validityOf } from '@kubelab/pki/files';
import type { Logger } from '@kubelab/telemetry';
import { readPemFile, type Timer, type TlsMaterial, type World } from '@kubelab/world';
import { clusterPaths } from './cluster-file.js';
import { readOperatorTls } from './cluster-pki.js';

const checkIntervalMs = 5_000;
/** Certificates are backdated by more than this, so a smaller step back cannot invalidate them. */
const toleratedStepBackMs = 60_000;

/** The operator's credentials before and after a renewal. */
export interface Renewal {
  readonly previous: TlsMaterial;
  readonly current: TlsMaterial;
}

export interface RenewalOptions {
  readonly dataDirectory: string;
  /** The operator's credentials at the supervisor's start. */
  readonly tls: TlsMaterial;
  readonly log: Logger;
  /** Replaces the certificates that are damaged or need renewal, and gives them to the components. */
  readonly renew: () => Promise<void>;
  /** Updates the user's kubeconfigs. */
  readonly onRenewed: (renewal: Renewal) => Promise<void>;
}

/**
 * Keeps the certificates of a running cluster valid. Calls `renew` when the first of them needs renewal, when
 * the clock was set back, and when the operator's files have changed. A failed attempt is repeated.
 * Components restart when they find a new certificate (packages/component, certificate-watch.ts).
 *
 * The returned `tls` always has the operator's current credentials.
 */
export function startCertificateRenewal(
  world: World,
  options: RenewalOptions,
): Timer & { readonly tls: TlsMaterial } {
  const { clock, disk, timers } = world;
  const { log } = options;
  const { pki, clusterFile } = clusterPaths(options.dataDirectory);
  const tls = { ...options.tls };
  let published = options.tls;
  let validity: Validity | undefined;
  let latestMs = clock.nowMs();
  let isBusy = false;
  let lastProblem = '';
  const isDue = async () => {
    const nowMs = clock.nowMs();
    latestMs = Math.max(latestMs, nowMs);
    validity ??= await readValidity(world, pki);
    if (needsRenewal(validity, nowMs) || nowMs < latestMs - toleratedStepBackMs) return true;
    const stored = await readOperatorTls(world, pki);
    return stored.caPem !== published.caPem || stored.certPem !== published.certPem;
  };
  const check = async () => {
    // Files that cannot be read need a repair. However, a deleted data directory must not be recreated.
    if (!(await isDue().catch(() => true)) || !(await disk.exists(clusterFile))) return;
    await options.renew();
    const current = await readOperatorTls(world, pki);
    Object.assign(tls, current);
    if (current.certPem !== published.certPem) await options.onRenewed({ previous: published, current });
    [published, latestMs, validity] = [current, clock.nowMs(), await readValidity(world, pki)];
    log.info({ notAfter: new Date(validity.untilMs).toISOString() }, 'the certificates are up to date');
  };
  const timer = timers.setInterval(async () => {
    if (isBusy) return;
    isBusy = true;
    await check().catch((error: unknown) => {
      if (String(error) !== lastProblem) log.error({ error }, 'cannot renew the certificates; will retry');
      lastProblem = String(error);
    });
    isBusy = false;
  }, checkIntervalMs);
  return { tls, cancel: () => timer.cancel() };
}

/**
 * Returns the period in which the CAs and the oldest certificates are valid. All certificates are reissued
 * together with front-proxy-client, so no component's certificate expires earlier, except by an injected
 * fault. Intermediate CAs are left out, because they cannot be renewed here.
 */
async function readValidity({ disk }: World, pki: string): Promise<Validity> {
  const read = (...names: string[]) =>
    Promise.all(names.map((name) => readPemFile(disk, `${pki}/${name}.crt`)));
  const authorities = (await read('ca', 'front-proxy-ca')).filter((pem) => !isIntermediate(pem));
  return validityOf(...authorities, ...(await read('front-proxy-client', adminName)));
}
