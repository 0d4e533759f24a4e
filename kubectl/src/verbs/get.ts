import { ApiError, isKubeObject, isObject, type KindInfo, objectPath, parseExact } from '@kubelab/api';
import { KubectlError, UnsupportedUsageError } from '../contract.js';
import { ignoreNotFound, isStatus } from '../errors.js';
import { directoryFlags, fileFlag } from '../manifests.js';
import { createListPrinter, type Printer } from '../printers.js';
import type { Session, Verb } from '../session.js';
import { sortedBy } from '../sort.js';
import { asTable, createKindFormatter, type Table, tableAcceptHeader } from '../table.js';
import {
  isSelected,
  listFlags,
  objectsIn,
  readObjects,
  readTarget,
  reportNoResources,
  resolveTargets,
  type Target,
} from '../targets.js';

export const get: Verb = {
  name: 'get',
  usage: '(TYPE[,TYPE] [NAME...] | TYPE/NAME... | all | -f FILE | --raw PATH)',
  flags: [
    '-o, --output=wide|name|json|yaml|jsonpath=TEMPLATE|go-template=TEMPLATE|custom-columns=SPEC',
    '--template=TEMPLATE',
    '-l, --selector=SELECTOR',
    ...listFlags,
    fileFlag,
    ...directoryFlags,
    '-w, --watch',
    '--watch-only',
    '--subresource=status|scale',
    '--show-kind',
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
    if (args.isEnabled('watch-only')) {
      if (args.text('sort-by'))
        throw new UnsupportedUsageError('--sort-by with --watch-only, where it has no effect');
      args.add('watch', 'true');
    }
    const rawPath = args.text('raw');
    if (rawPath !== undefined) return printRaw(session, rawPath);
    const printer = createListPrinter(context.terminal, args);
    if (args.text('template') && args.isEnabled('show-labels'))
      throw new UnsupportedUsageError('--show-labels with --template');
    if (printer !== undefined && args.isEnabled('show-labels'))
      throw new KubectlError(`--show-labels option cannot be used with ${args.text('output')} printer`);
    if (args.isEnabled('watch') && args.text('sort-by'))
      session.warn('warning: --watch requested, --sort-by will be ignored for watch events received');
    const targets = await resolveTargets(session, { allowsBareType: true });
    if (args.isEnabled('watch'))
      await watch(session, targets, printer).catch(
        args.isEnabled('ignore-not-found') ? ignoreNotFound : undefined,
      );
    else if (printer === undefined) await printTables(session, targets);
    else await printObjects(session, targets, printer);
  },
};

async function printRaw(session: Session, path: string): Promise<void> {
  const { args, context } = session;
  if (args.positionals.length > 0)
    throw new KubectlError('arguments may not be passed when --raw is specified');
  if (args.isEnabled('watch') || args.text('selector'))
    throw new KubectlError(
      '--raw may not be specified with other flags that filter the server request or alter the output',
    );
  const ignoredFlag = ['filename', 'kustomize', 'subresource', 'template', 'field-selector', 'sort-by'].find(
    (flag) => args.text(flag),
  );
  if (ignoredFlag !== undefined)
    throw new UnsupportedUsageError(`--${ignoredFlag} with --raw, where it has no effect`);
  if (args.text('output')) throw new KubectlError('--raw and --output are mutually exclusive');
  if (!path.startsWith('/')) throw new KubectlError('--raw must be a path that begins with /');
  const [route = path, ...queryParts] = path.split('?');
  const queryPairs = [...new URLSearchParams(queryParts.join('?'))];
  // `query` holds one value per name, so a path with a repeated parameter is sent unchanged.
  const request =
    new Map(queryPairs).size < queryPairs.length
      ? { path }
      : { path: route, query: Object.fromEntries(queryPairs) };
  for await (const bytes of session.streamChunks({ method: 'GET', ...request }))
    context.terminal.write(bytes);
}

async function readTable(session: Session, target: Target): Promise<Table> {
  const includeObject = session.args.text('sort-by') === undefined ? 'Metadata' : 'Object';
  const table = asTable(await readTarget(session, target, { accept: tableAcceptHeader, includeObject }));
  return { ...table, rows: table.rows.filter(({ object }) => isSelected(target, object)) };
}

async function printTables(session: Session, targets: readonly Target[]): Promise<void> {
  const { args } = session;
  // Consecutive targets of the same kind share a table.
  const tables: { kind: KindInfo; table: Table }[] = [];
  await session.tryEach(targets, async (target) => {
    const table = await readTable(session, target).catch(
      args.isEnabled('ignore-not-found') ? ignoreNotFound : undefined,
    );
    if (table === undefined) return;
    const previousTable = tables.at(-1);
    if (previousTable && objectPath(previousTable.kind) === objectPath(target.kind))
      previousTable.table = { ...table, rows: [...previousTable.table.rows, ...table.rows] };
    else tables.push({ kind: target.kind, table });
  });
  const nonEmptyTables = tables.filter(({ table }) => table.rows.length > 0);
  await session.tryEach([...nonEmptyTables.entries()], async ([index, { kind, table }]) => {
    const rows = table.rows.length > 1 ? sortedBy(args.text('sort-by'), table.rows) : table.rows;
    if (index > 0 && !args.isEnabled('no-headers')) session.print('');
    for (const line of createKindFormatter(
      kind,
      args,
      tables.length > 1 || args.isEnabled('show-kind'),
    )({ ...table, rows }))
      session.print(line);
  });
  if (nonEmptyTables.length === 0)
    reportNoResources(
      session,
      targets.every(({ kind }) => kind.namespaced),
    );
}

async function printObjects(session: Session, targets: readonly Target[], printer: Printer): Promise<void> {
  const { args, errors } = session;
  const objects = await readObjects(session, targets, args.isEnabled('ignore-not-found'));
  const files = args.list('filename');
  const expectsSingleObject =
    files.length > 0
      ? files.length === 1 && files[0] !== '-' && !args.isEnabled('recursive')
      : targets.length === 1 && targets[0]?.name !== undefined;
  if (
    (expectsSingleObject && errors.length > 0) ||
    (objects.length === 0 && args.isEnabled('ignore-not-found'))
  )
    return;
  if (expectsSingleObject && objects.length === 1 && objects[0] !== undefined)
    return printer(objects[0].object);
  const items = sortedBy(args.text('sort-by'), objects).map(({ object }) => object);
  printer({ apiVersion: 'v1', kind: 'List', metadata: { resourceVersion: '' }, items });
}

async function watch(
  session: Session,
  [target, ...otherTargets]: readonly Target[],
  printer: Printer | undefined,
) {
  if (target === undefined) return reportNoResources(session);
  if (otherTargets.some(({ name }) => name !== undefined))
    throw new UnsupportedUsageError('--watch for several named objects');
  if (otherTargets.length > 0) throw new KubectlError('you may only specify a single resource type');
  const { kind, namespace, name, labelSelector } = target;
  const formatTable = createKindFormatter(kind, session.args, session.args.isEnabled('show-kind'));
  const printResponse = (value: unknown) => {
    if (printer === undefined) for (const line of formatTable(asTable(value))) session.print(line);
    else if (isKubeObject(value)) for (const item of objectsIn(value)) printer(item);
  };
  // Reports NotFound for a named object. The list below would just be empty.
  if (name !== undefined) await readTarget(session, target);
  const fieldSelector = name === undefined ? target.fieldSelector : `metadata.name=${name}`;
  const listTarget = { kind, namespace, labelSelector, fieldSelector };
  const initialList = await (printer === undefined
    ? readTable(session, listTarget).then((table) => ({
        ...table,
        rows: sortedBy(session.args.text('sort-by'), table.rows),
      }))
    : readTarget(session, listTarget));
  if (!session.args.isEnabled('watch-only')) printResponse(initialList);
  const query = {
    labelSelector,
    fieldSelector,
    watch: 'true',
    resourceVersion: initialList.metadata.resourceVersion,
  };
  const headers: Record<string, string> = printer === undefined ? { accept: tableAcceptHeader } : {};
  for await (const line of session.streamLines({
    method: 'GET',
    path: objectPath(kind, namespace),
    query,
    headers,
  })) {
    const event = parseExact(line);
    if (!isObject(event)) continue;
    if (event.type === 'ERROR' && isStatus(event.object)) throw new ApiError(event.object);
    printResponse(event.object);
  }
}
