import { noBytes, type StreamHandler, WireError } from '@kubelab/wire';
import type { World } from '@kubelab/world';
import { type LogEntry, logTime } from '../log/entry.js';
import { chosenRun, followPollMs, LogText, logOptions } from '../streaming/logs.js';
import type { HollowPods } from './hollow-pods.js';

/** Handles `kubelet.containerLogs`. A hollow container has written its setting `log` at its start. */
export function hollowLogs(world: World, pods: HollowPods): StreamHandler {
  return async (stream, { head }, { signal }) => {
    const options = logOptions(head, world.clock.nowMs());
    const node = pods.nodeOf(`${options.namespace}/${options.pod}`);
    if (node === undefined) throw new WireError('notFound', `pod "${options.pod}" does not exist`);
    const { runtime, manager } = node;
    const run = await chosenRun({ world, runtime, waitingOf: manager.waitingOf.bind(manager) }, options);
    const text = runtime.logOf(run.id);
    const lines = text === '' ? [] : text.replace(/\n$/, '').split('\n');
    const time = logTime(run.startedAtMs);
    const entries = lines
      .slice(Math.max(0, lines.length - (options.tailLines ?? lines.length)))
      .map(
        (line): LogEntry => ({ time, stream: 'stdout', content: Buffer.from(`${line}\n`), endsLine: true }),
      );
    const payload = new LogText(options).of(entries).subarray(0, options.limitBytes);
    stream.send({ head: { code: 200, headers: { 'content-type': 'text/plain' } }, payload: noBytes });
    if (payload.length > 0) stream.send({ head: {}, payload });
    if (!options.follow || payload.length >= options.limitBytes) return;
    while (!signal.aborted && (await runtime.ContainerStatus(run.id))?.state === 'CONTAINER_RUNNING')
      await world.timers.sleep(followPollMs);
  };
}
