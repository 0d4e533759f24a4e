import { isObject, type JsonObject } from '@kubelab/api/json';
import { type ReadonlySignal, type Signal, signal } from '@preact/signals';
import { ApiError, json } from '../api.js';
import { type Socket, transport } from '../transport.js';
import { atNextDraw, later, poll } from './clock.js';
import { Collection } from './model/collection.js';
import { type Column, parseTable, type RawRow, type Table } from './model/table.js';

/** Limit of objects that the page stores per list. Further ones are only counted. */
const itemsMax = 20_000;
/** The number of objects per page of the list. */
const pageObjects = 500;
const retryMinMs = 500;
const retryMaxMs = 10_000;
/** The interval for resources that cannot be watched (metrics). */
const pollMs = 10_000;

export interface FeedOptions<Item extends { readonly key: string }> {
  readonly path: string;
  /** Whether a row contains the whole object or only its metadata. */
  readonly include: 'Object' | 'Metadata';
  readonly project: (row: RawRow, columns: readonly Column[]) => Item;
  readonly labelSelector?: string | undefined;
  readonly fieldSelector?: string | undefined;
  readonly watchable?: boolean;
}

export type FeedState =
  | { readonly kind: 'loading' }
  | { readonly kind: 'live' }
  /** The previous data is kept, and the request is retried. */
  | { readonly kind: 'broken'; readonly error: ApiError | Error };

/**
 * A list of the apiserver with the server's own columns, kept up to date by a watch. Changes are applied
 * immediately and shown at the next drawing. An interrupted watch resumes at the last known revision. If that
 * has been compacted or the watch cannot be opened, the list is read again, with increasing delays.
 *
 * Watches use WebSockets, because browsers open at most six plain connections
 * per server for all tabs together.
 */
export class Feed<Item extends { readonly key: string }> {
  readonly items = new Collection<Item>(itemsMax);
  readonly #options: FeedOptions<Item>;
  readonly #state = signal<FeedState>({ kind: 'loading' });
  readonly #columns = signal<readonly Column[]>([]);
  readonly #version: Signal<number> = signal(0);
  readonly #gone = new AbortController();
  #revision = '';
  #socket: Socket | undefined;
  #cancel = () => {};
  #retryMs = retryMinMs;

  constructor(options: FeedOptions<Item>) {
    this.#options = options;
    if (options.watchable === false) this.#cancel = poll(() => this.#readOnce(), pollMs);
    else void this.#begin();
  }

  get state(): ReadonlySignal<FeedState> {
    return this.#state;
  }

  get columns(): ReadonlySignal<readonly Column[]> {
    return this.#columns;
  }

  /** Increases when items have changed, at most ten times a second. Components that read it are redrawn. */
  get version(): ReadonlySignal<number> {
    return this.#version;
  }

  close(): void {
    this.#gone.abort();
    this.#cancel();
    this.#socket?.close();
  }

  async #begin(): Promise<void> {
    const isRead = await this.#read();
    if (this.#gone.signal.aborted) return;
    if (isRead) this.#watch();
    else this.#retryLater(() => void this.#begin());
  }

  async #readOnce(): Promise<void> {
    await this.#read();
  }

  /** Reads the list page by page. The previous items stay until it is complete. */
  async #read(): Promise<boolean> {
    try {
      const items: Item[] = [];
      let next = '';
      let resourceVersion = '';
      do {
        const query = { ...this.#query(), limit: pageObjects, continue: next === '' ? undefined : next };
        const accept = tableForm;
        const value = await json<unknown>(this.#options.path, { query, accept, signal: this.#gone.signal });
        const table = parseTable(value);
        if (table === undefined) throw new Error('the apiserver sent no table');
        const columns = this.#takeColumns(table);
        for (const row of table.rows) items.push(this.#options.project(row, columns));
        if (this.items.size === 0 && table.continueToken !== '') this.#showFirst(items);
        next = table.continueToken;
        resourceVersion = table.resourceVersion;
      } while (next !== '' && items.length < itemsMax);
      this.#revision = resourceVersion;
      this.items.replace(items);
      this.#retryMs = retryMinMs;
      this.#state.value = { kind: 'live' };
      this.#scheduleDraw();
      return true;
    } catch (error) {
      if (this.#gone.signal.aborted) return false;
      if (!(error instanceof Error)) throw error;
      this.#state.value = { kind: 'broken', error };
      return false;
    }
  }

  /** Shows the first page while the others are loading. */
  #showFirst(items: readonly Item[]): void {
    this.items.replace(items);
    this.#state.value = { kind: 'live' };
    this.#scheduleDraw();
  }

  #watch(): void {
    const query = {
      ...this.#query(),
      watch: 'true',
      allowWatchBookmarks: 'true',
      resourceVersion: this.#revision,
    };
    const given = Object.entries(query).filter((entry): entry is [string, string] => entry[1] !== undefined);
    const text = new URLSearchParams([...given, ['kubelab.accept', tableForm]]);
    const socket = transport.openSocket(`${this.#options.path}?${text}`);
    let opened = false;
    let expired = false;
    this.#socket = socket;
    socket.addEventListener('open', () => {
      opened = true;
      this.#state.value = { kind: 'live' };
    });
    socket.addEventListener('message', ({ data }: MessageEvent<string>) => {
      for (const line of data.split('\n'))
        if (line !== '') expired = !this.#take(JSON.parse(line)) || expired;
      if (expired) socket.close();
    });
    socket.addEventListener('close', () => {
      if (this.#gone.signal.aborted) return;
      if (opened && !expired) this.#retryLater(() => this.#watch());
      else this.#retryLater(() => void this.#begin());
    });
  }

  /** Returns false if the watch must be restarted. */
  #take(event: unknown): boolean {
    if (!isObject(event)) return true;
    if (event.type === 'ERROR') {
      const status: JsonObject = isObject(event.object) ? event.object : {};
      const code = typeof status.code === 'number' ? status.code : 500;
      if (code !== 410)
        this.#state.value = { kind: 'broken', error: new ApiError(code, '', String(status.message)) };
      return false;
    }
    this.#retryMs = retryMinMs;
    const table = parseTable(event.object);
    const [row] = table?.rows ?? [];
    if (table === undefined || row === undefined) return true;
    const metadata = isObject(row.object.metadata) ? row.object.metadata : {};
    if (typeof metadata.resourceVersion === 'string') this.#revision = metadata.resourceVersion;
    if (event.type === 'BOOKMARK') return true;
    const item = this.#options.project(row, this.#takeColumns(table));
    if (event.type === 'DELETED') this.items.delete(item.key);
    else this.items.set(item);
    this.#scheduleDraw();
    return true;
  }

  /** Only the first table of a watch contains the columns. */
  #takeColumns({ columns }: Table): readonly Column[] {
    if (columns.length > 0 && !sameColumns(columns, this.#columns.value)) this.#columns.value = columns;
    return this.#columns.value;
  }

  #retryLater(work: () => void): void {
    this.#cancel = later(work, this.#retryMs);
    this.#retryMs = Math.min(retryMaxMs, 2 * this.#retryMs);
  }

  readonly #draw = () => {
    this.#version.value += 1;
  };

  #scheduleDraw(): void {
    atNextDraw(this.#draw);
  }

  #query(): Record<string, string | undefined> {
    const { include, labelSelector, fieldSelector } = this.#options;
    const given = (text: string | undefined) => (text === '' ? undefined : text);
    return {
      includeObject: include,
      labelSelector: given(labelSelector),
      fieldSelector: given(fieldSelector),
    };
  }
}

const tableForm = 'application/json;as=Table;v=v1;g=meta.k8s.io';

function sameColumns(a: readonly Column[], b: readonly Column[]): boolean {
  return a.length === b.length && a.every(({ name }, at) => name === b[at]?.name);
}
