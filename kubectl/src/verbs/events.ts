import { type Event, eventKind } from '@kubelab/api';
import { KubectlError, UnsupportedUsageError } from '../contract.js';
import { resolveKinds } from '../discovery.js';
import { eventAge, sortOldestFirst } from '../events.js';
import { createTableFormatter } from '../printers.js';
import type { Session, Verb } from '../session.js';

export const events: Verb = {
  name: 'events',
  usage: '[--for TYPE/NAME] [--types=Warning] [-w]',
  flags: ['--for=TYPE/NAME', '--types=Normal,Warning', '-w, --watch', '-A, --all-namespaces', '--no-headers'],
  async run(session) {
    const { args, context } = session;
    if (args.positionals.length > 0)
      throw new UnsupportedUsageError('arguments for events, where they have no effect: use --for TYPE/NAME');
    const namespace = args.isEnabled('all-namespaces') ? undefined : session.namespace;
    const types = args.list('types').map((type) => type.toLowerCase());
    if (types.some((type) => type !== 'normal' && type !== 'warning'))
      throw new KubectlError('valid --types are Normal or Warning');
    const options = { namespace, fieldSelector: await buildFieldSelector(session) };
    const formatTable = createTableFormatter(args);
    const visibleColumns = (row: string[]) => row.slice(namespace === undefined ? 0 : 1);
    const printEvents = (batch: readonly Event[]) => {
      const rows = batch
        .filter(({ type = '' }) => types.length === 0 || types.includes(type.toLowerCase()))
        .map((event) => cellsOf(event, context.clock.nowMs()));
      const titles = ['NAMESPACE', 'LAST SEEN', 'TYPE', 'REASON', 'OBJECT', 'MESSAGE'];
      if (rows.length > 0)
        for (const line of formatTable(visibleColumns(titles), rows.map(visibleColumns))) session.print(line);
      return rows.length;
    };
    const client = session.client.for<Event>(eventKind);
    const { items, resourceVersion } = await client.list(options);
    if (args.isEnabled('watch')) {
      for (const event of items) printEvents([event]);
      for await (const { type, object } of client.watch(
        { ...options, resourceVersion },
        new AbortController().signal,
      ))
        if (type === 'ADDED' || type === 'MODIFIED') printEvents([object]);
    } else if (printEvents(sortOldestFirst(items)) === 0)
      session.warn(
        namespace === undefined ? 'No events found.' : `No events found in ${namespace} namespace.`,
      );
  },
};

async function buildFieldSelector(session: Session): Promise<string | undefined> {
  const [type, name] = session.args.text('for')?.split('/') ?? [];
  if (type === undefined) return undefined;
  if (!name) throw new KubectlError('--for must be in resource/name form');
  const [kind] = await resolveKinds(session, type);
  return `involvedObject.kind=${kind?.kind},involvedObject.name=${name}`;
}

function cellsOf(event: Event, nowMs: number): string[] {
  const { metadata, type = '', reason = '', involvedObject: subject, message = '' } = event;
  return [
    metadata.namespace ?? '',
    eventAge(event, nowMs),
    type,
    reason,
    `${subject.kind}/${subject.name}`,
    message.trim(),
  ];
}
