import { randomUUID } from 'node:crypto';
import { setDefaultAutoSelectFamilyAttemptTimeout } from 'node:net';
import { relative } from 'node:path';
import { newestVersion, parseVersion, versionRange, versionText } from '@kubelab/api/version';
import { exportSpans, readExportSettings } from '@kubelab/otlp';
import { expiryOf, loadTls } from '@kubelab/pki/load';
import {
  createTelemetry,
  formatLogLine,
  type LogLevel,
  logFileMiB,
  registerProcessMetrics,
  type Telemetry,
} from '@kubelab/telemetry';
import { combineServices, createLinks, describeOtherFile } from '@kubelab/wire';
import {
  createRealWorld,
  DiskError,
  installContainerNameLookup,
  type KubernetesVersion,
  type World,
} from '@kubelab/world';
import { collectGarbage } from '@kubelab/world/garbage-collector';
import { addressAttemptTimeoutMs, messageOf } from '@kubelab/world/helpers';
import { behaviourFlags, readBehaviour } from './behaviour-flags.js';
import { createBriefLog } from './brief-log.js';
import { watchCertificate } from './certificate-watch.js';
import { withKubeconfigDefaults } from './client-flags.js';
import { ComponentRunner } from './component-runner.js';
import type { ComponentConfig, RunningComponent } from './contract.js';
import { createCpuTimesReader } from './cpu-times.adapter.js';
import { debugService } from './debug-service.js';
import { faultyWorld } from './faulty-world.js';
import { FlagError, type FlagSpec, type Flags, helpText, parseFlags, updateFlags } from './flags.js';
import { type HealthFiles, maintainHealthFiles } from './health-files.adapter.js';
import { HostMonitor } from './host/monitor.js';
import { collectGarbageWhenIdle } from './idle-gc.adapter.js';
import { createGcTrigger } from './large-message-gc.js';
import { recordCrash, withLifecycleSteps } from './lifecycle-steps.js';
import { withMachineWatch } from './machine-watch.adapter.js';
import { readPeersFile, watchPeersFile } from './peers-file.adapter.js';
import { stopOnSignals, stopWithParent } from './process-exit.adapter.js';
import { announceReady } from './ready-notice.adapter.js';
import { selfControlService, selfStopSignal } from './self-control.adapter.js';
import { terminateSelf } from './signals.adapter.js';
import { sampleUsage } from './usage-samples.js';

/** The codes of system calls that fail because of the host, also inside the message of another error. */
const hostErrorPattern = /\b(ENOSPC|EDQUOT|EROFS|EIO|EACCES|EMFILE|ENFILE|EADDRNOTAVAIL)\b/;
const logLevels: readonly LogLevel[] = ['debug', 'info', 'warn', 'error', 'silent'];

/** Flags of all components. */
export const commonFlags = {
  name: { kind: 'string', description: 'name of this instance' },
  listen: { kind: 'address', description: 'address to listen on for other components and administrators' },
  'ca-file': { kind: 'path', description: "the cluster's CA certificate" },
  'cert-file': { kind: 'path', description: "this instance's certificate" },
  'key-file': { kind: 'path', description: "this instance's key" },
  'peers-file': {
    kind: 'path',
    description:
      'JSON file with the flags that name other components; it overrides those flags and is reloaded when it changes',
    default: '',
  },
  ...behaviourFlags,
  'kubernetes-version': {
    kind: 'string',
    description: `Kubernetes version of the cluster, ${versionRange}`,
    default: versionText(newestVersion),
  },
  'log-level': { kind: 'string', description: `one of ${logLevels.join(', ')}`, default: 'info' },
  'log-file': {
    kind: 'path',
    description: 'append JSON lines here instead of to standard output',
    default: '',
  },
  'log-file-max-size': {
    kind: 'int',
    description: 'size in MiB at which the log file is rotated to FILE.1; 0 means no limit',
    default: String(logFileMiB),
  },
  'tracing-sampling-rate-per-million': {
    kind: 'int',
    description: 'sampling rate for traces that start here; traces sampled by a caller are always continued',
    default: '10000',
  },
  'notification-fd': {
    kind: 'int',
    description: 'write the role to this open file descriptor when ready; 0 disables this',
    default: '0',
  },
  'exit-with-parent': { kind: 'boolean', description: 'exit when the parent process exits' },
} as const satisfies Readonly<Record<string, FlagSpec>>;

export interface ComponentDefinition<S extends Readonly<Record<string, FlagSpec>>> {
  /** For example `scheduler`; also the name of its folder in services/. */
  readonly component: string;
  /** One line for --help. */
  readonly about: string;
  readonly flags: S;
  /** Arguments that `--timings kubernetes` implies. The command line overrides them. */
  readonly kubernetesTimingArgs?: readonly string[];
  /** The component's own part of the example command line. */
  readonly example: string;
  readonly start: (world: World, config: ComponentConfig, flags: Flags<S>) => Promise<RunningComponent>;
}

/**
 * The main function of every component. It parses flags, sets up logging and TLS, starts the component and
 * handles signals. A startup failure is printed as a one-line error.
 */
export async function runComponent<S extends Readonly<Record<string, FlagSpec>>>(
  definition: ComponentDefinition<S>,
): Promise<void> {
  setDefaultAutoSelectFamilyAttemptTimeout(addressAttemptTimeoutMs);
  installContainerNameLookup();
  const rawArgs = process.argv.slice(2);
  const uniqueName = () => `${definition.component}_${randomUUID()}`;
  // Only the scheduler and the controller-manager have the flag --program, and only they can run standalone
  // with --kubeconfig.
  const args = 'program' in definition.flags ? withKubeconfigDefaults(rawArgs, uniqueName) : rawArgs;
  const command = `node ${relative('', process.argv[1] ?? '')}`;
  const specs = { ...commonFlags, ...definition.flags };
  if (args.includes('--help')) {
    const example = `--name X-0 --listen 127.0.0.1:7000 --ca-file ca.crt --cert-file X-0.crt --key-file X-0.key ${definition.example}`;
    process.stdout.write(helpText(command, definition.about, specs, example));
    return;
  }
  try {
    const commonValues = parseFlags(commonFlags, selectArgs(args, specs, commonFlags));
    const peersPath = commonValues['peers-file'];
    // Components in Compose have a peers file, and `set-up` has checked their Compose file.
    const mismatch = peersPath === '' ? describeOtherFile(process.env, 'swarm') : undefined;
    if (mismatch !== undefined) throw new FlagError(mismatch);
    const impliedArgs =
      readBehaviour(commonValues).timings === 'kubernetes' ? (definition.kubernetesTimingArgs ?? []) : [];
    const componentArgs = [...impliedArgs, ...selectArgs(args, specs, definition.flags)];
    const knownFlags = [...Object.keys(definition.flags), 'kubernetes-version'];
    const readFileFlags = () => (peersPath === '' ? undefined : readPeersFile(peersPath, knownFlags));
    const readVersion = () =>
      requireVersion(readFileFlags()?.['kubernetes-version'] ?? commonValues['kubernetes-version']);
    const readFlags = () => parseFlags(definition.flags, componentArgs, readFileFlags());
    await startAndServe(definition, commonValues, readFlags, readVersion);
  } catch (error) {
    if (!(error instanceof FlagError)) throw error;
    process.stderr.write(`${definition.component}: ${error.message} (see --help)\n`);
    process.exit(2);
  }
}

function readLogLevel(text: string): LogLevel {
  const level = logLevels.find((candidate) => candidate === text);
  if (level === undefined)
    throw new FlagError(`--log-level must be one of ${logLevels.join(', ')}, not '${text}'`);
  return level;
}

function requireVersion(text: string): KubernetesVersion {
  const version = parseVersion(text);
  if (version === undefined)
    throw new FlagError(`--kubernetes-version must be ${versionRange}, not '${text}'`);
  return version;
}

/**
 * Stops the process if the peers file names another Kubernetes version. This is how upgrades work under
 * Docker Compose, which then restarts the component.
 */
function stopIfVersionChanged(
  { log }: Telemetry,
  currentVersion: KubernetesVersion,
  desiredVersion: KubernetesVersion,
): void {
  if (versionText(currentVersion) === versionText(desiredVersion)) return;
  log.info({ version: versionText(desiredVersion) }, 'the version of Kubernetes has changed');
  terminateSelf();
}

/** Selects the arguments of the flags in `selectedSpecs`, and checks that all flags are known. */
function selectArgs(
  args: readonly string[],
  allSpecs: Readonly<Record<string, FlagSpec>>,
  selectedSpecs: Readonly<Record<string, FlagSpec>>,
): string[] {
  const selectedArgs: string[] = [];
  for (let index = 0; index < args.length; index += 1) {
    const argument = args[index] ?? '';
    const [flag = '', inlineValue] = argument.split(/=(.*)/s, 2);
    const name = flag.replace(/^--/, '');
    const spec = allSpecs[name];
    if (!flag.startsWith('--') || spec === undefined) throw new FlagError(`unknown argument '${argument}'`);
    const takesNextArg = inlineValue === undefined && spec.kind !== 'boolean';
    const parts = takesNextArg ? [argument, args[index + 1] ?? ''] : [argument];
    if (takesNextArg && args[index + 1] === undefined) throw new FlagError(`--${name} needs a value`);
    if (name in selectedSpecs) selectedArgs.push(...parts);
    if (takesNextArg) index += 1;
  }
  return selectedArgs;
}

/**
 * Returns the log destination to use without --log-file. Undefined selects the default, which is JSON lines
 * on standard output.
 */
function stdoutLogDestination(world: World, isReady: () => boolean) {
  const { isTTY = false } = process.stdout;
  const format = process.env.KUBELAB_LOG_FORMAT || (isTTY ? 'text' : 'json');
  const print = (text: string) => void process.stdout.write(`${text}\n`);
  if (format === 'brief') return createBriefLog(world, { isReady, print });
  if (format === 'text') return { write: (line: string) => print(formatLogLine(line, { colour: isTTY })) };
  if (format !== 'json')
    throw new FlagError(`KUBELAB_LOG_FORMAT must be brief, text or json, not '${format}'`);
  return undefined;
}

async function startAndServe<S extends Readonly<Record<string, FlagSpec>>>(
  definition: ComponentDefinition<S>,
  commonValues: Flags<typeof commonFlags>,
  readFlags: () => Flags<S>,
  readVersion: () => KubernetesVersion,
): Promise<void> {
  const [flags, kubernetesVersion] = [readFlags(), readVersion()];
  const world = createComponentWorld(commonValues.name);
  const level = readLogLevel(commonValues['log-level']);
  let runner: ComponentRunner | undefined;
  const readiness = { ready: () => runner?.current?.ready() ?? false };
  const telemetry = createComponentTelemetry(world, commonValues, {
    component: definition.component,
    level,
    isReady: readiness.ready,
  });
  process.on('uncaughtException', (error) => logAndExit(telemetry, 'uncaught exception', error));
  process.on('unhandledRejection', (error) => logAndExit(telemetry, 'unhandled rejection', error));
  followPeers(commonValues['peers-file'], telemetry, () => {
    stopIfVersionChanged(telemetry, kubernetesVersion, readVersion());
    return updateFlags(flags, readFlags());
  });
  registerProcessMetrics(telemetry.metrics);
  if (!world.isShortLived) collectGarbageWhenIdle(world, telemetry);
  telemetry.messages.follow(createGcTrigger(() => collectGarbage('minor')));
  const exporter = startSpanExporter(world, telemetry);
  // `links` holds the network faults that are injected on this component's connections.
  const links = createLinks();
  // Logs, spans and messages ignore injected clock skew, so that all timestamps are comparable.
  const faultInjection = faultyWorld(world);
  const componentWorld = { ...readBehaviour(commonValues), kubernetesVersion, ...faultInjection.world };
  let component: RunningComponent;
  let healthFiles: HealthFiles | undefined;
  let waitForDisk: (() => Promise<void>) | undefined;
  try {
    const isStandalone = commonValues['cert-file'] === '' && 'program' in definition.flags;
    const tls = isStandalone ? noCertificate : await loadComponentTls(world, telemetry, commonValues);
    // Through this RPC service, the chaos engine makes the component kill, stop or pause itself.
    const selfControl = selfControlService({
      context: { world, telemetry, links: createLinks() },
      name: commonValues.name,
      listen: commonValues.listen,
      tls,
      tlsFiles: tlsFilesOf(commonValues),
      getComponent: () => runner?.current,
      onStopped: () => healthFiles?.stop(),
    });
    const hostMonitor = createHostMonitor(world, commonValues, flags);
    const debug = debugService({
      world,
      name: commonValues.name,
      component: definition.component,
      telemetry,
      links,
      worldFaults: faultInjection.faults,
      isStrict: componentWorld.isStrict,
      running: () => runner?.current,
      examineHost: (ownConditions) => hostMonitor.report(ownConditions),
      processInfo: () => ({ pid: process.pid, memoryBytes: process.memoryUsage.rss() }),
    });
    const dnsFaults = () => faultInjection.faults.dns ?? [];
    const start = (isReset: boolean) =>
      definition.start(componentWorld, { ...config, dnsFaults, isReset }, flags);
    runner = new ComponentRunner({
      timers: world.timers,
      metrics: telemetry.metrics,
      start: (isReset) => withLifecycleSteps(world, telemetry, () => start(isReset), createCpuTimesReader()),
      onFailure: (error) => logAndExit(telemetry, 'cannot continue', error),
    });
    const config = {
      name: commonValues.name,
      listen: commonValues.listen,
      tls,
      isStandalone,
      telemetry,
      links,
      debug: combineServices(debug, selfControl, runner.service()),
    };
    // Health files must exist before the component starts: members of a new etcd cluster wait for each other,
    // and Swarm's DNS resolves only healthy containers.
    healthFiles = startHealthFiles(commonValues.name, readiness, telemetry);
    waitForDisk = async () => (isInContainer() ? hostMonitor.waitForUsableDisk(config) : undefined);
    // An etcd member starts on a full disk, and exits at its first write.
    if (definition.component === 'etcd-raft') await waitForDisk();
    component = await runner.start();
  } catch (error) {
    await waitForDisk?.().catch((failure: unknown) =>
      telemetry.log.warn({ error: failure }, 'cannot report the disk'),
    );
    exitOnStartError(definition.component, commonValues.name, telemetry, error, level === 'debug');
  }
  serveUntilStopped(world, telemetry, commonValues, { runner, component, exporter });
}

interface StartedProcess {
  readonly runner: ComponentRunner;
  /** The component before any reset. */
  readonly component: RunningComponent;
  readonly exporter: ReturnType<typeof startSpanExporter>;
}

function serveUntilStopped(
  world: World,
  telemetry: Telemetry,
  commonValues: Flags<typeof commonFlags>,
  { runner, component, exporter }: StartedProcess,
): void {
  telemetry.log.info(
    { address: `${component.address.host}:${component.address.port}`, pid: process.pid },
    'serving',
  );
  if (commonValues['notification-fd'] > 0)
    announceReady(commonValues['notification-fd'], {
      ready: () => runner.current?.ready() ?? false,
      role: () => (runner.current ?? component).role(),
    });
  sampleUsage(world, telemetry);
  stopOnSignals(telemetry.log, () => runner.stop().then(() => exporter?.stop()), component.stopGraceMs);
  if (commonValues['exit-with-parent']) stopWithParent();
}

function createComponentWorld(host: string): World {
  const world = { ...createRealWorld({ host }), isShortLived: process.env.KUBELAB_SHORT_LIVED !== undefined };
  const machinesDirectory = process.env.KUBELAB_MACHINES_DIRECTORY ?? '';
  return machinesDirectory === ''
    ? world
    : { ...world, network: withMachineWatch(world.network, machinesDirectory) };
}

/** The Compose and Swarm files set this variable for their health checks. */
function isInContainer(): boolean {
  return Boolean(process.env.KUBELAB_HEALTH_DIRECTORY);
}

function createHostMonitor(
  world: World,
  commonValues: Flags<typeof commonFlags>,
  flags: Readonly<Record<string, unknown>>,
): HostMonitor {
  const { name, 'ca-file': caFile, 'cert-file': certFile } = commonValues;
  const container = isInContainer() ? name : undefined;
  return new HostMonitor(world, { name, flags, container, certificateFiles: [caFile, certFile] });
}

function createComponentTelemetry(
  world: World,
  commonValues: Flags<typeof commonFlags>,
  { component, level, isReady }: { component: string; level: LogLevel; isReady: () => boolean },
): Telemetry {
  const logPath = commonValues['log-file'] === '' ? undefined : commonValues['log-file'];
  return createTelemetry({
    component,
    instance: commonValues.name,
    world,
    level,
    logPath,
    keepsJournal: true,
    logBytesMax: commonValues['log-file-max-size'] * 2 ** 20,
    samplingRatio: commonValues['tracing-sampling-rate-per-million'] / 1e6,
    destination: logPath === undefined ? stdoutLogDestination(world, isReady) : undefined,
  });
}

function startHealthFiles(
  name: string,
  component: { ready(): boolean },
  { log }: Telemetry,
): HealthFiles | undefined {
  const directory = process.env.KUBELAB_HEALTH_DIRECTORY ?? '';
  return directory === '' ? undefined : maintainHealthFiles({ directory, name, component, log });
}

/** Call this before the component starts: the start may wait for a peer that is added to the file later. */
function followPeers(peersPath: string, { log }: Telemetry, update: () => readonly string[]): void {
  if (peersPath === '') return;
  watchPeersFile(peersPath, log, () => {
    const changedFlags = update();
    if (changedFlags.length > 0) log.info({ flags: changedFlags }, 'the peers have changed');
  });
}

const noCertificate = { caPem: '', certPem: '', keyPem: '', identity: { commonName: '', organizations: [] } };

function tlsFilesOf(commonValues: Flags<typeof commonFlags>) {
  return {
    ca: commonValues['ca-file'],
    cert: commonValues['cert-file'],
    key: commonValues['key-file'],
  };
}

async function loadComponentTls(world: World, telemetry: Telemetry, commonValues: Flags<typeof commonFlags>) {
  const files = {
    caFile: commonValues['ca-file'],
    certFile: commonValues['cert-file'],
    keyFile: commonValues['key-file'],
  };
  const tls = await loadTls(world, files);
  logIfCertificateExpired(telemetry, expiryOf(tls.certPem), world.clock.nowMs());
  const restart = () => {
    telemetry.log.info({}, 'the certificate has been renewed; exiting in order to be restarted');
    terminateSelf();
  };
  // A component with a peers file has a supervisor or Docker to restart it.
  if (commonValues['peers-file'] !== '')
    watchCertificate(world, { name: commonValues.name, tls, files, stopped: selfStopSignal, restart });
  return tls;
}

function logIfCertificateExpired({ log }: Telemetry, expiresAtMs: number, nowMs: number): void {
  if (expiresAtMs > nowMs) return;
  log.error(
    { notAfter: new Date(expiresAtMs).toISOString() },
    'x509: the certificate of this component has expired, so other components reject its connections',
  );
}

function exitOnStartError(
  component: string,
  name: string,
  telemetry: Telemetry,
  error: unknown,
  withStack: boolean,
): never {
  const message = messageOf(error);
  telemetry.log.error({ error }, 'cannot start');
  process.stderr.write(`${component} ${name} cannot start: ${message}\n`);
  if (withStack && error instanceof Error) process.stderr.write(`${error.stack}\n`);
  process.exit(1);
}

/** After a broken invariant the state is unknown, so the process exits, and its supervisor restarts it. */
function logAndExit(telemetry: Telemetry, summary: string, error: unknown): void {
  telemetry.log.error({ error }, summary);
  // A stack trace helps with a bug, but not with a failure of the host.
  const isBug =
    error instanceof Error && !(error instanceof DiskError) && !hostErrorPattern.test(error.message);
  process.stderr.write(`${telemetry.instance}: ${summary}: ${(isBug && error.stack) || messageOf(error)}\n`);
  recordCrash(telemetry, messageOf(error));
  // Exits after connections have flushed at the end of this tick, but before any timer or message runs.
  queueMicrotask(() => process.nextTick(() => process.exit(1)));
}

/** Starts the export of spans if OpenTelemetry's standard environment variables are set. */
function startSpanExporter(world: World, telemetry: Telemetry): { stop(): Promise<void> } | undefined {
  const settings = readExportSettings('traces', process.env, telemetry.log);
  return settings && exportSpans(world, telemetry, settings);
}
