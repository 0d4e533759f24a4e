import { join } from 'node:path';
import {
  type CallerTask,
  type ExerciseProgress,
  type ExerciseSource,
  exerciseMethods,
  type SetUpEvent,
} from '@kubelab/chaos';
import { requireOperator } from '@kubelab/component';
import { noBytes, WireError, type WireService, type WireStream } from '@kubelab/wire';
import { type Disk, type Identity, waitForAbort } from '@kubelab/world';
import { isRecord } from '@kubelab/world/helpers';
import { CallerTasks } from '../scenario/caller-tasks.js';
import { resolveActingUser } from '../scenario/permissions.js';
import { parseRequestFiles, rethrowAsInvalidArgument } from '../scenario/request.js';
import { exerciseNamePattern, exerciseNameRule, findExercise, listExercises } from './catalogue.js';
import type { ExerciseDependencies } from './exercise.js';
import { ExerciseSession } from './session.js';

/**
 * The RPC service behind `kubelab exercise`: lists, starts, checks and ends troubleshooting exercises
 * (`exerciseMethods` in packages/chaos). Only members of the group kubelab:operators may call it.
 */
export function createExerciseService(dependencies: ExerciseDependencies): WireService {
  const { disk } = dependencies.world;
  const exerciseFolders = [
    join(dependencies.labsDirectory, '../exercises'),
    join(dependencies.dataDirectory, 'exercises'),
  ];
  const session = new ExerciseSession(dependencies);
  // Some set-up steps need the user's credentials. The service sends them to the client as tasks, and the
  // client reports each result through `proceed`.
  const callerTasks = new CallerTasks<CallerTask>(dependencies.world);
  // An RPC message has a JSON part (`head`) and a binary payload, which this service does not use.
  const toResponse = (head: unknown) => ({ head, payload: noBytes });
  const startExercise = async (stream: WireStream, head: unknown, user: Identity) => {
    const exercise = await session.start(await loadSource(head, disk, exerciseFolders), {
      user,
      signal: stream.signal,
      onStep: (step, steps) => send(stream, { is: 'step', step, steps }),
      perform: (task) =>
        callerTasks.request(task, stream.signal, (id) => send(stream, { is: 'task', id, task })),
    });
    send(stream, { is: 'open', exercise });
  };
  return {
    authorize: requireOperator,
    unary: {
      [exerciseMethods.list]: async () =>
        toResponse({ ...(await listExercises(disk, exerciseFolders)), ...(await session.readProgress()) }),
      [exerciseMethods.check]: async () => toResponse(await session.check()),
      [exerciseMethods.hint]: async () => toResponse(await session.revealHint()),
      [exerciseMethods.solve]: async () => toResponse(await session.revealSolution()),
      [exerciseMethods.proceed]: ({ head }) => {
        callerTasks.finish(head);
        return toResponse({});
      },
    },
    stream: {
      [exerciseMethods.start]: (stream, { head }, { peer }) =>
        startExercise(stream, head, resolveActingUser(peer, head)).catch(rethrowAsInvalidArgument),
      [exerciseMethods.end]: () => session.end(),
      [exerciseMethods.follow]: async (stream) => {
        let hasChanged = false;
        const unsubscribe = session.follow((progress) => {
          hasChanged = true;
          send(stream, progress);
        });
        try {
          const initialProgress = await session.readProgress();
          if (!hasChanged) send(stream, initialProgress);
          await waitForAbort(stream.signal);
        } finally {
          unsubscribe();
        }
      },
    },
  };
}

function send(stream: WireStream, head: SetUpEvent | ExerciseProgress): void {
  stream.send({ head, payload: noBytes });
}

async function loadSource(
  head: unknown,
  disk: Disk,
  exerciseFolders: readonly string[],
): Promise<Required<ExerciseSource>> {
  const { name, text, files } = isRecord(head) ? head : {};
  if (typeof name !== 'string' || !exerciseNamePattern.test(name))
    throw new WireError('invalidArgument', exerciseNameRule);
  if (typeof text === 'string') return { name, text, files: parseRequestFiles(text, files) };
  const installedExercise = await findExercise(disk, exerciseFolders, name);
  if (installedExercise !== undefined) return installedExercise;
  throw new WireError(
    'notFound',
    `there is no exercise '${name}'; run 'kubelab exercise list' to see all exercises`,
  );
}
