import {
  getField,
  goJson,
  groupVersionOf,
  isKubeObject,
  jsonPatch,
  type KindInfo,
  type KubeObject,
  mergePatch,
  objectPath,
  parseExact,
  strategicMergePatch,
} from '@kubelab/api';
import { type ApiRequest, Client } from '@kubelab/client';
import type { Arguments, Flag } from './arguments.js';
import {
  type KubectlContext,
  KubectlError,
  type ServerConnection,
  UnsupportedUsageError,
} from './contract.js';
import { responseError, toKubectlError } from './errors.js';
import { impersonationHeaders, withHeaders } from './impersonation.js';
import { createObjectPrinter, type Printer, typeName } from './printers.js';
import { loggedTransport } from './request-log.js';
import { withTimeout } from './request-timeout.js';

/** A subcommand of the built-in kubectl, such as `get` or `create namespace`. */
export interface Verb {
  /** One or more words. `|` separates the spellings of a word: `create namespace|ns`. */
  readonly name: string;
  /** The arguments, for help. */
  readonly usage: string;
  readonly flags: readonly Flag[];
  /** The field manager of the verb's writes. Default: `kubectl-` and the verb's first word. */
  readonly fieldManager?: string;
  /** Makes every write of this verb a server-side dry run. */
  readonly isDryRun?: true;
  run(session: Session): Promise<void>;
}

/** Returns the verb's name without its aliases: `create namespace|ns` becomes `create namespace`. */
export function commandNameOf({ name }: Pick<Verb, 'name'>): string {
  return name.replace(/\|\S+/g, '');
}

/** An object with its kind. */
export interface ObjectWithKind<T extends KubeObject = KubeObject> {
  readonly kind: KindInfo;
  readonly object: T;
}

export const dryRunFlag = '--dry-run[=client|server]';
export const outputFlag = '-o, --output=name|json|yaml|jsonpath=TEMPLATE|go-template=TEMPLATE';
/** The flags of verbs that write objects. Session implements them. */
export const writeFlags = [dryRunFlag, outputFlag];

const patchTypes = {
  json: 'application/json-patch+json',
  merge: 'application/merge-patch+json',
  strategic: 'application/strategic-merge-patch+json',
};
type PatchType = keyof typeof patchTypes;

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** One run of a verb: its arguments, its client, and the errors collected so far. */
export class Session {
  readonly context: KubectlContext;
  readonly connection: ServerConnection;
  readonly args: Arguments;
  /** Prints the server's warnings, and adds `fieldManager` and `dryRun` to the query of each write. */
  readonly client: Client;
  readonly namespace: string;
  readonly dryRun: string;
  /** The headers of `--as` and `--as-group`. */
  readonly impersonation: Readonly<Record<string, string[]>>;
  readonly errors: KubectlError[] = [];
  /** The format of `-o`, for verbs with `outputFlag`. */
  readonly printer: Printer | undefined;
  readonly #commandName: string;

  constructor(context: KubectlContext, args: Arguments, verb: Verb) {
    this.context = context;
    this.args = args;
    const server = args.text('server');
    if (server !== undefined && !(URL.canParse(server) && server.startsWith('https://')))
      throw new KubectlError(`--server must be a URL such as https://127.0.0.1:6444, not "${server}"`);
    this.impersonation = impersonationHeaders(args);
    const link = context.connectionTo(server?.replace(/\/$/, ''));
    const loggingTransport = loggedTransport(context, link, args.integer('v') ?? 0);
    const transport = withTimeout(loggingTransport, context.timers, args.text('request-timeout'));
    if (args.text('record'))
      this.warn('Flag --record has been deprecated, --record will be removed in the future');
    this.connection = { ...link, transport: withHeaders(transport, this.impersonation) };
    this.namespace = args.text('namespace') || (context.namespace ?? 'default');
    // In a URL path, `.` or `..` could address the objects of all namespaces.
    if (/^\.\.?$/.test(this.namespace))
      throw new KubectlError(`invalid namespace "${this.namespace}": [may not be '${this.namespace}']`);
    this.dryRun =
      args
        .allValues('dry-run')
        .at(-1)
        ?.replace(/^true$/, 'client')
        .replace(/^false$/, 'none') ?? (verb.isDryRun ? 'server' : 'none');
    if (!['none', 'server', 'client'].includes(this.dryRun))
      throw new KubectlError(
        `Invalid dry-run value (${this.dryRun}). Must be "none", "server", or "client".`,
      );
    // An invalid format is refused before anything is written.
    this.printer = verb.flags.includes(outputFlag) ? createObjectPrinter(context.terminal, args) : undefined;
    this.#commandName = commandNameOf(verb);
    const fieldManager = verb.fieldManager ?? `kubectl-${verb.name.split(/[ |]/)[0]}`;
    const dryRun = this.dryRun === 'none' ? undefined : 'All';
    const printedWarnings = new Set<string>();
    const request = async (apiRequest: ApiRequest) => {
      const query = {
        ...apiRequest.query,
        dryRun,
        fieldManager: apiRequest.query?.fieldManager ?? fieldManager,
      };
      const response = await this.connection.transport.request(
        apiRequest.method === 'GET' ? apiRequest : { ...apiRequest, query },
      );
      for (const [, text = ''] of (response.headers.warning ?? '').matchAll(/299 \S+ "((?:[^"\\]|\\.)*)"/g)) {
        if (!printedWarnings.has(text)) this.warn(`Warning: ${text.replace(/\\(.)/g, '$1')}`);
        printedWarnings.add(text);
      }
      return response;
    };
    this.client = new Client({ ...this.connection.transport, request });
  }

  print(line: string): void {
    this.context.terminal.print(line);
  }

  warn(line: string): void {
    this.context.terminal.progress(line);
  }

  /** Sends a request and parses the response, in which large integers stay exact. Rejects with ApiError. */
  async send(request: ApiRequest): Promise<unknown> {
    const { code, body } = await this.client.transport.request(request);
    if (code >= 400) throw responseError(code, body);
    return parseExact(decoder.decode(body));
  }

  /** Yields a response as it arrives. Throws ApiError if the server refuses. */
  async *streamChunks(request: ApiRequest): AsyncGenerator<Uint8Array> {
    const stream = await this.connection.transport.stream(request);
    const errorBody: number[] = [];
    for await (const { bytes } of stream) {
      if (stream.code < 400) yield bytes;
      else for (const byte of bytes) errorBody.push(byte);
    }
    if (stream.code >= 400) throw responseError(stream.code, Uint8Array.from(errorBody));
  }

  /** Yields a response as it arrives, in whole lines with their line breaks. */
  async *streamLines(request: ApiRequest): AsyncGenerator<string> {
    const streamDecoder = new TextDecoder();
    let partialLine = '';
    for await (const bytes of this.streamChunks(request)) {
      const lines = `${partialLine}${streamDecoder.decode(bytes, { stream: true })}`.split('\n');
      partialLine = lines.pop() ?? '';
      yield* lines.map((line) => `${line}\n`);
    }
    if (partialLine !== '') yield partialLine;
  }

  /**
   * Calls `work` for each item in order, and continues after errors. The errors are printed when the command
   * finishes.
   */
  async tryEach<T>(items: readonly T[], work: (item: T) => Promise<unknown>): Promise<void> {
    for (const item of items)
      await work(item).catch((error: unknown) => this.errors.push(toKubectlError(error)));
  }

  /** With `--record`, adds the command line as the cause of the change. */
  withChangeCause(object: KubeObject): KubeObject {
    if (!this.args.isEnabled('record')) return object;
    const cause = ['kubectl', this.#commandName, ...this.args.positionals, ...this.args.givenFlags].join(' ');
    const annotations = { ...object.metadata.annotations, 'kubernetes.io/change-cause': cause };
    return { ...object, metadata: { ...object.metadata, annotations } };
  }

  /** Returns the path of an object, or of its `--subresource`. */
  pathOf(kind: KindInfo, namespace: string | undefined, name: string | undefined): string {
    const subresource = this.args.text('subresource');
    if (subresource === undefined) return objectPath(kind, namespace, name);
    if (name === undefined || !['status', 'scale', 'resize'].includes(subresource))
      throw new UnsupportedUsageError(
        '--subresource, except for the status, scale or resize of named objects',
      );
    return `${objectPath(kind, namespace, name)}/${subresource}`;
  }

  /** The `fieldValidation` query parameter that corresponds to `--validate`. */
  get fieldValidation(): string {
    const flagValue = this.args.text('validate') ?? 'true';
    const mode = getField(
      { true: 'Strict', strict: 'Strict', warn: 'Warn', false: 'Ignore', ignore: 'Ignore' },
      flagValue,
    );
    if (mode === undefined)
      throw new UnsupportedUsageError(
        `--validate=${flagValue}; the supported values are strict, warn and ignore`,
      );
    return mode;
  }

  /**
   * Reproduces a kubectl quirk. If exactly one error has been collected so far, that error loses its "Error
   * from server" prefix when it is printed together with later errors.
   */
  shortenErrors(): void {
    const [firstError, secondError] = this.errors;
    if (firstError && !secondError)
      this.errors[0] = new KubectlError(firstError.text, { prefix: '', amongOthers: firstError.message });
  }

  usageError(message: string): KubectlError {
    return new KubectlError(`${message}\nSee 'kubectl ${this.#commandName} -h' for help and examples`);
  }

  /** Like send(), for a response that is an object or a list. */
  async requestObject(request: ApiRequest): Promise<KubeObject> {
    const response = await this.send(request);
    if (isKubeObject(response)) return response;
    throw new KubectlError("the server's response is not a Kubernetes object");
  }

  /** Creates or replaces the object of a manifest, unless `--dry-run` is `client`. */
  async write(method: 'POST' | 'PUT', { kind, object }: ObjectWithKind): Promise<ObjectWithKind> {
    if (this.dryRun === 'client') return { kind, object };
    const { resourceVersion: _stale, ...metadata } = object.metadata;
    const path = objectPath(kind, metadata.namespace, method === 'PUT' ? metadata.name : undefined);
    const body = encoder.encode(goJson(method === 'PUT' ? object : { ...object, metadata }));
    return {
      kind,
      object: await this.requestObject({
        method,
        path,
        query: { fieldValidation: this.fieldValidation },
        body,
      }),
    };
  }

  /** With `--dry-run=client`, the patch is applied locally. */
  async patch(
    { kind, object }: ObjectWithKind,
    type: PatchType,
    patch: unknown,
    fieldValidation?: string,
  ): Promise<ObjectWithKind> {
    if (this.dryRun === 'client') return { kind, object: patchLocally({ kind, object }, type, patch) };
    const patchedObject = await this.requestObject({
      method: 'PATCH',
      path: this.pathOf(kind, object.metadata.namespace, object.metadata.name),
      query: { fieldValidation },
      headers: { 'content-type': patchTypes[type] },
      body: encoder.encode(goJson(patch)),
    });
    return { kind, object: patchedObject };
  }

  /** The suffix for the message of a write, such as ` (dry run)`. */
  get dryRunNote(): string {
    return { server: ' (server dry run)', client: ' (dry run)' }[this.dryRun] ?? '';
  }

  /** Prints `deployment.apps/web created`, or the object in the format of `-o`. */
  report(target: ObjectWithKind, outcome: string): void {
    this.reportWithoutDryRunNote(target, `${outcome}${this.dryRunNote}`);
  }

  /** Like report(), for the verbs in which kubectl does not mention a dry run. */
  reportWithoutDryRunNote({ kind, object }: ObjectWithKind, outcome: string): void {
    if (this.printer === undefined)
      this.print(`${typeName(kind)}/${object.metadata.name || '<unknown>'} ${outcome}`);
    else this.printer(object);
  }

  /** Creates an object in the namespace of the command, and reports it. */
  async create(kind: KindInfo, object: KubeObject, outcome = 'created'): Promise<void> {
    this.report(await this.write('POST', this.withNamespace(kind, object)), outcome);
  }

  /** Gives a new object the namespace of the command. */
  withNamespace(kind: KindInfo, object: KubeObject): ObjectWithKind {
    const isClientDryRun = this.dryRun === 'client';
    // A printed manifest has a namespace only if the user specified one.
    const namespace =
      kind.namespaced && (!isClientDryRun || this.args.text('namespace')) ? this.namespace : undefined;
    const namespacedObject =
      namespace === undefined ? object : { ...object, metadata: { namespace, ...object.metadata } };
    return { kind, object: namespacedObject };
  }

  /** Creates an object with the name of the only argument. */
  createNamed(kind: KindInfo, fields: object): Promise<void> {
    return this.create(kind, {
      apiVersion: groupVersionOf(kind),
      kind: kind.kind,
      metadata: { name: this.newObjectName() },
      ...fields,
    });
  }

  /** Returns the only argument, which names a new object. */
  newObjectName(): string {
    const [name, ...extraArgs] = this.args.positionals;
    if (name !== undefined && extraArgs.length === 0) return name;
    throw this.usageError(`exactly one NAME is required, got ${this.args.positionals.length}`);
  }
}

function patchLocally({ kind, object }: ObjectWithKind, type: PatchType, patch: unknown): KubeObject {
  if (type === 'strategic' && kind.schema === '')
    throw new KubectlError(
      `strategic merge patch is not supported for ${object.apiVersion}, Kind=${kind.kind} locally, try --type merge`,
    );
  const result =
    type === 'strategic'
      ? strategicMergePatch(kind.schema, object, patch)
      : (type === 'json' ? jsonPatch : mergePatch)(object, patch);
  if (isKubeObject(result)) return result;
  throw new KubectlError('the patch removes the apiVersion, kind or metadata');
}
