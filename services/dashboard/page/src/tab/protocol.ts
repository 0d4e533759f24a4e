import type { BrowserClusterCalls, Phase, RecordedUserAction, ShellEvent, TimeState } from './contract.js';

export type * from './contract.js';
export { Transcript } from './transcript.js';

/*
 * The messages between the dashboard and the Web Worker that runs the in-browser cluster. A "moment" is a
 * string that encodes a run up to a point in time, so that the run can be replayed.
 */

/**
 * The data files of the static website in which the cluster runs. The `kubelab site` command builds that
 * website and writes this object as JSON.
 */
export interface WebsiteAssets {
  /** The version of kubelab. */
  readonly version: string;
  /** A hash of the worker's code and of `files`. A run replays identically on the same build. */
  readonly build: string;
  /** File contents by path: labs, exercises and manifests. */
  readonly files: readonly (readonly [path: string, text: string])[];
  /**
   * The name of a bundle of further files, which is served next to the worker script and fetched when the
   * chaos service first needs it.
   */
  readonly material?: string;
}

export interface PageRequest {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  /** Path and query. */
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string;
}

export type InitialState =
  | { readonly seed: number }
  /** `moment` is an encoded run, as in a shared link. */
  | { readonly moment: string; readonly paused: boolean; readonly speed: number };

export interface WorkerCalls extends BrowserClusterCalls {
  /** Encodes the run up to `atMs`, or up to now by default. */
  moment(atMs?: number): Promise<string>;
  /** Encodes the run up to now, and lists the labels of its inputs that write or declare a Secret. */
  momentToShare(): Promise<{ readonly moment: string; readonly secretInputs: readonly string[] }>;
  /** Rejects if the moment of a link cannot be read. It does not wait for a replay. */
  checkLink(moment: string): Promise<void>;
  /** The cluster's clock is paused while the tab is hidden. */
  setHidden(isHidden: boolean): Promise<void>;
}

/** The dashboard assigns an `id` to each call, request and socket. Replies carry the same `id`. */
export type ToWorker =
  /**
   * Tells a spare worker to replay the run up to `atMs`, excluding inputs at that time, and to pause there,
   * ready for a rewind.
   */
  | { readonly type: 'trail'; readonly site: WebsiteAssets; readonly moment: string; readonly atMs: number }
  | { readonly type: 'end' }
  /**
   * Starts the cluster from the state in `beginning`. A worker that has outlived a reload ignores
   * `beginning`, and continues with its run.
   */
  | { readonly type: 'begin'; readonly site: WebsiteAssets; readonly beginning: InitialState }
  | ({ readonly id: number } & (
      | { readonly type: 'call'; readonly name: keyof WorkerCalls; readonly args: readonly unknown[] }
      | { readonly type: 'request'; readonly request: PageRequest }
      | { readonly type: 'socket'; readonly url: string }
      | { readonly type: 'send'; readonly text: string }
      | { readonly type: 'close' }
    ));

/** A request or a socket gets `head`, any number of `data`, and `end`. A call gets only `end`. */
export type Reply =
  | { readonly type: 'head'; readonly status: number }
  | { readonly type: 'data'; readonly text: string }
  | { readonly type: 'end'; readonly value?: unknown; readonly error?: string };

export type FromWorker =
  | { readonly type: 'reply'; readonly id: number; readonly reply: Reply }
  | { readonly type: 'phase'; readonly phase: Phase }
  /** `rate` is the simulation speed actually achieved. The dashboard saves `moment`. */
  | {
      readonly type: 'time';
      readonly time: TimeState;
      readonly rate: number;
      readonly moment: string;
      /** The label of the run's last input, if it has any. */
      readonly lastAction: string | undefined;
    }
  | { readonly type: 'input'; readonly mark: RecordedUserAction }
  | { readonly type: 'shell'; readonly event: ShellEvent };
