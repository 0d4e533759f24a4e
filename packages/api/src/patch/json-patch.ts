import { jsonText } from '../json/exact-json.js';
import {
  bodyBytesMax,
  deepClone,
  deepEqual,
  depthMax,
  getField,
  isDeeperThan,
  isObject,
  type JsonObject,
} from '../json/json.js';
import { apiError, statusErrors } from '../status-errors.js';

const operationsMax = 10_000;
/**
 * Maximum total size of all `copy` operations in a patch. Copying a document into itself doubles it each
 * time.
 */
const copiedBytesMax = bodyBytesMax;

/** An operation that cannot be applied to the document. */
export interface FailedOperation {
  /** Kubernetes' error message. */
  readonly message: string;
  /** The operation is a `test` whose value did not match. */
  readonly isFailedTest: boolean;
}

class NotApplicable extends Error {
  override readonly name = 'NotApplicable';
}

/**
 * Applies a JSON patch. Throws 400 if it is not a list of objects. If an operation cannot be applied, it
 * throws the error that `createError` returns, by default 422. The target is not changed.
 *
 * Kubernetes departs from RFC 6902, and so does this function:
 * - A negative index counts from the end of its list.
 * - The text before a path's first slash is ignored, and so is a `~` that escapes nothing.
 * - A missing value, and a missing field in `test` and `copy`, count as null. `replace` adds a missing field.
 * - Only `replace` and `test` can address the whole document.
 */
export function jsonPatch(
  target: unknown,
  patch: unknown,
  createError: (failure: FailedOperation) => Error = rejectedError,
): unknown {
  if (!Array.isArray(patch) || !patch.every((operation) => operation === null || isObject(operation)))
    throw statusErrors.badRequest('error decoding patch: a JSON patch is a list of operations');
  if (patch.length > operationsMax) {
    throw apiError(
      'RequestEntityTooLarge',
      `Request entity too large: The allowed maximum operations in a JSON patch is ${operationsMax}, got ${patch.length}`,
    );
  }
  const document = new Document(deepClone(target));
  try {
    for (const operation of patch) document.apply(operation ?? {});
  } catch (error) {
    if (!(error instanceof NotApplicable)) throw error;
    throw createError({ message: error.message, isFailedTest: error.message.startsWith('testing value') });
  }
  // Several shallow operations can create a deep result, and later steps process it recursively.
  if (isDeeperThan(document.root, depthMax)) throw tooDeepError();
  return document.root;
}

/** Kubernetes' error for an operation that cannot be applied. It contains no details. */
function rejectedError() {
  return apiError('Invalid', 'the server rejected our request due to an error in our request', {
    details: {},
  });
}

/** The error for kubelab's own nesting limit. Kubernetes has no such limit. */
function tooDeepError() {
  return apiError('Invalid', `a patched document may not be nested deeper than ${depthMax} levels`);
}

/** For each operation, the message for a path whose parent does not exist. */
const missingParentMessages: Readonly<Record<string, (path: string) => string>> = {
  add: (path) => `doc is missing path: "${path}"`,
  remove: (path) => `doc is missing path: "${path}"`,
  replace: (path) => `doc is missing path: ${path}`,
  test: (path) => `is missing path: ${path}`,
  move: (path) => `doc is missing destination path: ${path}`,
  copy: (path) => `doc is missing destination path: ${path}`,
};

/** A field or an item, which need not exist. */
interface Location {
  readonly parent: JsonObject | unknown[];
  readonly key: string;
  /** The prefix of error messages about this location. */
  readonly errorPrefix: string;
}

class Document {
  root: unknown;
  #copiedBytes = 0;

  constructor(root: unknown) {
    this.root = root;
  }

  apply({ op: rawOp, path, from, value = null }: JsonObject): void {
    const op = typeof rawOp === 'string' ? rawOp : 'unknown';
    const describeMissingParent = getField(missingParentMessages, op);
    if (describeMissingParent === undefined) throw new NotApplicable(`Unexpected kind: ${op}`);
    if (typeof path !== 'string')
      throw new NotApplicable(`${op} operation failed to decode path: missing value`);
    const locateTarget = () => this.#locate(op, path, describeMissingParent(path));
    if (op === 'add') insert(locateTarget(), deepClone(value));
    else if (op === 'remove') removeAt(locateTarget());
    else if (op === 'test') {
      if (!deepEqual(path === '' ? this.root : read(locateTarget()), value))
        throw new NotApplicable(`testing value ${path} failed: test failed`);
    } else if (op !== 'replace') {
      const sourceValue = this.#takeSourceValue(op, from);
      insert(locateTarget(), sourceValue);
    } else if (path !== '') replace(locateTarget(), path, deepClone(value));
    else if (typeof value === 'object' && value !== null) this.root = deepClone(value);
  }

  #takeSourceValue(op: string, from: unknown): unknown {
    if (typeof from !== 'string')
      throw new NotApplicable(
        `${op} operation failed to decode from: operation, missing from field: missing value`,
      );
    const location = this.#locate(op, from, `doc is missing from path: ${from}`);
    if (op === 'move')
      return removeAt({ ...location, errorPrefix: `error in move for path: '${location.key}'` });
    const copiedValue = read({ ...location, errorPrefix: `error in copy for from: '${from}'` });
    if (isDeeperThan(copiedValue, depthMax)) throw tooDeepError();
    this.#copiedBytes += jsonText(copiedValue).length;
    if (this.#copiedBytes <= copiedBytesMax) return deepClone(copiedValue);
    throw new NotApplicable(
      `Unable to complete the copy, the accumulated size increase of copy is ${this.#copiedBytes}, exceeding the limit ${copiedBytesMax}`,
    );
  }

  #locate(op: string, path: string, missingMessage: string): Location {
    const keys = path
      .split('/')
      .slice(1)
      .map((part) => part.replaceAll('~1', '/').replaceAll('~0', '~'));
    const key = keys.pop();
    const parent = keys.reduce(childAt, this.root);
    if (key === undefined || key === '__proto__' || !(isObject(parent) || Array.isArray(parent)))
      throw new NotApplicable(`${op} operation does not apply: ${missingMessage}: missing value`);
    return { parent, key, errorPrefix: `error in ${op} for path: '${path}'` };
  }
}

const integerPattern = /^[-+]?\d+$/;

function childAt(parent: unknown, key: string): unknown {
  if (Array.isArray(parent)) return integerPattern.test(key) ? parent.at(Number(key)) : undefined;
  return isObject(parent) ? getField(parent, key) : undefined;
}

/** Parses the key as a list index below `count`. A negative index counts from the end. */
function parseIndex({ key, errorPrefix }: Location, count: number): number {
  if (!integerPattern.test(key))
    throw new NotApplicable(`${errorPrefix}: strconv.Atoi: parsing "${key}": invalid syntax`);
  const index = Number(key);
  if (index >= -count && index < count) return (index + count) % count;
  throw new NotApplicable(
    `${errorPrefix}: Unable to access invalid index: ${index}: invalid index referenced`,
  );
}

function read(location: Location): unknown {
  const { parent, key } = location;
  return Array.isArray(parent)
    ? parent[parseIndex(location, parent.length)]
    : (getField(parent, key) ?? null);
}

function insert(location: Location, value: unknown): void {
  const { parent, key } = location;
  if (!Array.isArray(parent)) parent[key] = value;
  else parent.splice(key === '-' ? parent.length : parseIndex(location, parent.length + 1), 0, value);
}

function replace(location: Location, path: string, value: unknown): void {
  const { parent, key } = location;
  if (!Array.isArray(parent)) parent[key] = value;
  else if (childAt(parent, key) !== undefined) parent[parseIndex(location, parent.length)] = value;
  else
    throw new NotApplicable(`replace operation does not apply: doc is missing key: ${path}: missing value`);
}

function removeAt(location: Location): unknown {
  const { parent, key, errorPrefix } = location;
  if (Array.isArray(parent)) return parent.splice(parseIndex(location, parent.length), 1)[0];
  const value = getField(parent, key);
  if (value === undefined)
    throw new NotApplicable(`${errorPrefix}: Unable to remove nonexistent key: ${key}: missing value`);
  delete parent[key];
  return value;
}
