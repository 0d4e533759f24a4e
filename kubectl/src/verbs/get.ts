import { ApiError, isKubeObject, isObject, type KubeObject, objectPath, parseExact } from '@kubelab/api';
import type { ApiRequest } from '@kubelab/client';
import { KubectlError } from '../contract.js';
import { ifMissing, isStatus } from '../errors.js';
import { fieldPath } from '../json-path-template.js';
import { fileFlag } from '../manifests.js';
import { objectPrinter, type Printer } from '../printers.js';
import type { Session, Verb } from '../session.js';
import { asTable, type Table, tableAccept, tableFormat } from '../table.js';
import { listFlags, reportNothing, type Target, targetsOf } from '../targets.js';

export const get: Verb = {
  name: 'get',
  usage: '(TYPE[,TYPE] [NAME...] | TYPE/NAME... | all | -f FILE | --raw PATH)',
  flags: [
    '-o, --output=wide|name|json|yaml|jsonpath=TEMPLATE|custom-columns=SPEC',
    '-l, --selector=SELECTOR',
    ...listFlags,
    fileFlag,
    '-w, --watch',
    '-L, --label-columns=KEYS',
    '--show-labels',
    '--show-managed-fields',
    '--sort-by=PATH',
    '--no-headers',
    '--ignore-not-found',
    '--raw=PATH',
  ],
  async run(session) {
    const { args, context } = session;
    const raw = args.text('raw');
    if (raw !== undefined) {
      if (!raw.startsWith('/')) throw new KubectlError('--raw must be a path that begins with /');
      for await (const bytes of session.chunks({ method: 'GET', path: raw })) context.terminal.write(bytes);
      return;
    }
    const targets = await targetsOf(session);
    const printer = objectPrinter(context.terminal, args);
    if (args.has('watch')) await watch(session, targets, printer);
    else if (printer === undefined) await printTables(session, targets);
    else await printObjects(session, targets, printer);
  },
};

function requestFor(session: Session, target: Target, asTables: boolean): ApiRequest {
  const { kind, namespace, name, labelSelector, fieldSelector } = target;
  const includeObject = session.args.text('sort-by') === undefined ? undefined : 'Object';
  return {
    method: 'GET',
    path: objectPath(kind, namespace, name),
    query: { labelSelector, fieldSelector, includeObject },
    headers: asTables ? { accept: tableAccept } : {},
  };
}

async function read(session: Session, targets: readonly Target[], asTables: boolean): Promise<unknown[]> {
  const answers: unknown[] = [];
  await session.each(targets, async (target) => {
    const sent = session.send(requestFor(session, target, asTables));
    answers.push(await (session.args.has('ignore-not-found') ? sent.catch(ifMissing) : sent));
  });
  return answers.filter((answer) => answer !== undefined);
}

async function printTables(session: Session, targets: readonly Target[]): Promise<void> {
  const kinds = new Set(targets.map(({ kind }) => kind));
  let nothingPrinted = true;
  for (const kind of kinds) {
    const tables = (
      await read(
        session,
        targets.filter((target) => target.kind === kind),
        true,
      )
    ).map(asTable);
    const rows = inOrder(
      session,
      tables.flatMap((table) => table.rows),
      (row) => row.object,
    );
    if (tables[0] === undefined || rows.length === 0) continue;
    if (!nothingPrinted && !session.args.has('no-headers')) session.print('');
    nothingPrinted = false;
    for (const line of tableFormat(kind, session.args, kinds.size > 1)({ ...tables[0], rows }))
      session.print(line);
  }
  if (nothingPrinted) reportNothing(session, targets);
}

async function printObjects(session: Session, targets: readonly Target[], printer: Printer): Promise<void> {
  const items = inOrder(session, (await read(session, targets, false)).flatMap(objectsIn), (item) => item);
  if (targets.length > 1 || targets[0]?.name === undefined)
    printer({ apiVersion: 'v1', kind: 'List', metadata: { resourceVersion: '' }, items });
  else items.forEach((item) => void printer(item));
}

function objectsIn(answer: unknown): KubeObject[] {
  if (!isKubeObject(answer)) return [];
  if (!answer.kind.endsWith('List') || !Array.isArray(answer.items)) return [answer];
  const type = { apiVersion: answer.apiVersion, kind: answer.kind.replace(/List$/, '') };
  return answer.items.map((item) => ({ ...type, ...item }));
}

function inOrder<T>(session: Session, items: readonly T[], objectOf: (item: T) => KubeObject): readonly T[] {
  const path = session.args.text('sort-by');
  if (path === undefined) return items;
  const find = fieldPath(path);
  // Pads numbers so that they sort by value. localeCompare() could do that, but differs between browsers.
  const keyOf = (item: T) =>
    String(find(objectOf(item))[0] ?? '').replace(/\d+/g, (digits) => digits.padStart(20, '0'));
  return items.toSorted((a, b) => Number(keyOf(a) > keyOf(b)) - Number(keyOf(a) < keyOf(b)));
}

async function watch(session: Session, [target, ...more]: readonly Target[], printer: Printer | undefined) {
  if (target === undefined || more.length > 0)
    throw new KubectlError('you may only specify a single resource type');
  const format = tableFormat(target.kind, session.args, false);
  const printTable = (table: Table) => format(table).forEach((line) => void session.print(line));
  const show = (value: unknown) =>
    printer === undefined
      ? printTable(asTable(value))
      : objectsIn(value).forEach((item) => void printer(item));
  const asTables = printer === undefined;
  // Reports NotFound for a named object. The list below would just be empty.
  if (target.name !== undefined) await session.send(requestFor(session, target, false));
  const fieldSelector = target.name === undefined ? target.fieldSelector : `metadata.name=${target.name}`;
  const request = requestFor(session, { ...target, name: undefined, fieldSelector }, asTables);
  const list = await session.send(request);
  show(list);
  const resourceVersion = isKubeObject(list) ? list.metadata.resourceVersion : undefined;
  const query = { ...request.query, watch: 'true', resourceVersion };
  for await (const line of session.lines({ ...request, query })) {
    const event = parseExact(line);
    if (!isObject(event)) continue;
    if (event.type === 'ERROR' && isStatus(event.object)) throw new ApiError(event.object);
    show(event.object);
  }
}
