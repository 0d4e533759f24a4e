import type { Subject } from '@kubelab/telemetry';
import { DamagedDocumentError, type Disk, decodeDocument, encodeDocument } from '@kubelab/world';
import { isRecord } from '@kubelab/world/helpers';
import type { ObjectName } from './scenario.js';

/**
 * A change that a scenario has made to the cluster, and that must be undone afterwards. A `loan` is a
 * temporary RBAC grant from the user to the chaos service (chaos-0). A `symptom` is a reported outage that
 * must be marked as recovered. `quota` means that etcd's quota was lowered.
 */
export type UndoEntry =
  | { readonly is: 'faults'; readonly reason: string }
  | { readonly is: 'quota' }
  /**
   * A `lentObject` was created with a temporary grant. chaos-0 can delete the object only while that grant
   * exists.
   */
  | { readonly is: 'object' | 'lentObject'; readonly target: ObjectName; readonly uid?: string | undefined }
  | {
      readonly is: 'patch';
      readonly target: ObjectName;
      /** The merge patch that restores the original values. */
      readonly inverse: unknown;
      /** The length of the log when the patch was recorded. It keeps identical patches from sharing a key. */
      readonly position: number;
    }
  | { readonly is: 'taint'; readonly node: string }
  | { readonly is: 'loan'; readonly namespace: string | undefined }
  | { readonly is: 'symptom'; readonly subject: Subject };

const formatVersion = 1;

/** The key ignores the uid: an object is recorded before it is created, and gets its uid afterwards. */
const keyOf = (entry: UndoEntry) => JSON.stringify({ ...entry, uid: undefined });

/** A write-ahead log of a scenario's changes, from which chaos-0 can undo them even after a crash. */
export class UndoLog {
  readonly #file: { readonly disk: Disk; readonly path: string } | undefined;
  #entries = new Map<string, UndoEntry>();

  /**
   * Without `file`, the log is in memory only. Exercises pass no file, because they have a separate cleanup.
   */
  constructor(file?: { readonly disk: Disk; readonly path: string }) {
    this.#file = file;
  }

  get entries(): UndoEntry[] {
    return [...this.#entries.values()];
  }

  has(entry: UndoEntry): boolean {
    return this.#entries.has(keyOf(entry));
  }

  /** Loads the entries from the file, which stores them as `leftovers`. Rejects with DamagedDocumentError. */
  async load(): Promise<void> {
    if (this.#file === undefined) return;
    const { disk, path } = this.#file;
    if (!(await disk.exists(path))) return;
    const content = decodeDocument(path, await disk.readFile(path), formatVersion);
    if (!isRecord(content) || !Array.isArray(content.leftovers))
      throw new DamagedDocumentError('the field "leftovers" is not a list');
    this.#entries = new Map(content.leftovers.map((entry: UndoEntry) => [keyOf(entry), entry]));
  }

  async add(entry: UndoEntry): Promise<void> {
    this.#entries.set(keyOf(entry), entry);
    await this.#save();
  }

  async remove(entry: UndoEntry): Promise<void> {
    if (this.#entries.delete(keyOf(entry))) await this.#save();
  }

  async #save(): Promise<void> {
    await this.#file?.disk.writeFileAtomic(
      this.#file.path,
      encodeDocument(formatVersion, { leftovers: this.entries }),
    );
  }
}
