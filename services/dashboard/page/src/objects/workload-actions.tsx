import { isObject, type JsonObject } from '@kubelab/api/json';
import { messageOf } from '@kubelab/world/helpers';
import { useEffect, useState } from 'preact/hooks';
import { createSampledTrace, list, requestJson } from '../api.js';
import { clusterNowMs } from '../cluster-clock.js';
import { link } from '../router.js';
import { Dialog } from '../ui/dialog.js';
import { type Patch, pausePatch, restartPatch, scalePatch, undoPatch } from './model/rollout-patches.js';
import { canPause, imagesOf, type ReplicaSetInfo, type Workload } from './model/workloads.js';

const replicasMax = 10_000;

type OpenDialog = 'none' | 'scale' | 'restart' | 'undo';

/**
 * Offers the actions of kubectl rollout and kubectl scale, with the same patches.
 * Each action has its own trace.
 */
export function WorkloadActions(props: {
  readonly workload: Workload;
  readonly replicaSets: readonly ReplicaSetInfo[];
}) {
  const { workload } = props;
  const { kind, paused } = workload;
  const [openDialog, setOpenDialog] = useState<OpenDialog>('none');
  const [error, setError] = useState('');
  const [traceId, setTraceId] = useState('');
  const sendPatch = async (patch: Patch, subresource = '') => {
    const trace = createSampledTrace();
    await requestJson(`${pathOfWorkload(workload)}${subresource}`, {
      method: 'PATCH',
      body: patch.body,
      contentType: patch.type,
      query: { fieldManager: 'kubelab-dashboard' },
      traceparent: trace.traceparent,
    });
    setError('');
    setTraceId(trace.traceId);
  };
  const sendWithoutDialog = (patch: Patch) => {
    sendPatch(patch).catch((failure: unknown) => setError(messageOf(failure)));
  };
  const close = () => setOpenDialog('none');
  return (
    <div class="o-actions">
      {error === '' ? null : (
        <span class="o-bad" role="alert">
          {error}
        </span>
      )}
      {traceId === '' || error !== '' ? null : (
        <a class="o-trace" href={link('/traces', traceId)}>
          View the trace
        </a>
      )}
      {kind === 'Deployment' || kind === 'StatefulSet' ? (
        <ActionButton text="Scale" workload={workload} onClick={() => setOpenDialog('scale')} />
      ) : null}
      {kind === 'Job' ? null : (
        <ActionButton text="Restart" workload={workload} onClick={() => setOpenDialog('restart')} />
      )}
      {kind === 'Job' ? null : (
        <ActionButton text="Undo" workload={workload} onClick={() => setOpenDialog('undo')} />
      )}
      {(kind === 'Deployment' || kind === 'Job') && canPause(workload) ? (
        <ActionButton
          text={pauseLabel(kind, paused)}
          workload={workload}
          onClick={() => sendWithoutDialog(pausePatch(kind, !paused))}
        />
      ) : null}
      {openDialog === 'scale' ? (
        <ScaleDialog
          workload={workload}
          onClose={close}
          send={(count) => sendPatch(scalePatch(count), '/scale')}
        />
      ) : null}
      {openDialog === 'restart' ? (
        <Dialog
          title={`Restart ${workload.name}?`}
          actionLabel="Restart"
          onClose={close}
          onAction={() => sendPatch(restartPatch(clusterNowMs()))}
        >
          <p>All pods are replaced by new ones, a few at a time, as in a rollout.</p>
        </Dialog>
      ) : null}
      {openDialog === 'undo' ? <UndoDialog workload={workload} onClose={close} send={sendPatch} /> : null}
    </div>
  );
}

function pauseLabel(kind: 'Deployment' | 'Job', paused: boolean): string {
  if (kind === 'Job') return paused ? 'Resume' : 'Suspend';
  return paused ? 'Resume' : 'Pause';
}

function ActionButton(props: {
  readonly text: string;
  readonly workload: Workload;
  readonly onClick: () => void;
}) {
  return (
    <button
      type="button"
      class="button button-small"
      aria-label={`${props.text} ${props.workload.name}`}
      onClick={props.onClick}
    >
      {props.text}
    </button>
  );
}

function pathOfWorkload({ kind, namespace, name }: Workload): string {
  const group = kind === 'Job' ? 'batch' : 'apps';
  return `/apis/${group}/v1/namespaces/${namespace}/${kind.toLowerCase()}s/${name}`;
}

function ScaleDialog(props: {
  readonly workload: Workload;
  readonly send: (count: number) => Promise<void>;
  readonly onClose: () => void;
}) {
  const { workload } = props;
  const [count, setCount] = useState(workload.desired);
  const isValid = Number.isInteger(count) && count >= 0 && count <= replicasMax;
  return (
    <Dialog
      title={`Scale ${workload.name}`}
      actionLabel={`Scale to ${isValid ? count : '...'}`}
      disabled={!isValid}
      onAction={() => props.send(count)}
      onClose={props.onClose}
    >
      <label class="field">
        Replicas
        <input
          type="number"
          min={0}
          max={replicasMax}
          value={count}
          onInput={(event) => setCount(event.currentTarget.valueAsNumber)}
        />
      </label>
      {count === 0 ? <p>All of its pods will be terminated.</p> : null}
    </Dialog>
  );
}

interface Revision {
  readonly number: number;
  readonly images: readonly string[];
  readonly object: JsonObject;
}

/**
 * Lists earlier revisions: the ReplicaSets of a Deployment, or the ControllerRevisions of other workloads.
 */
function UndoDialog(props: {
  readonly workload: Workload;
  readonly send: (patch: Patch) => Promise<void>;
  readonly onClose: () => void;
}) {
  const { workload, send, onClose } = props;
  const [revisions, setRevisions] = useState<readonly Revision[] | undefined>(undefined);
  const [error, setError] = useState('');
  const [selectedRevision, setSelectedRevision] = useState(0);
  useEffect(() => {
    readRevisions(workload).then(
      (loadedRevisions) => {
        setRevisions(loadedRevisions);
        setSelectedRevision(loadedRevisions[0]?.number ?? 0);
      },
      (failure: unknown) => setError(messageOf(failure)),
    );
  }, []);
  const revision = revisions?.find(({ number }) => number === selectedRevision);
  const rollBack = async () => {
    const patch = undoPatch(revision?.object);
    if (patch === undefined) throw new Error('the revision has no template');
    await send(patch);
  };
  return (
    <Dialog
      title={`Undo the last change of ${workload.name}?`}
      actionLabel="Undo"
      disabled={revision === undefined}
      onAction={rollBack}
      onClose={onClose}
    >
      {error === '' ? null : <p class="o-error">{error}</p>}
      {revisions === undefined && error === '' ? <p>Reading its revisions</p> : null}
      {revisions?.length === 0 ? (
        <p>There is no earlier revision, because the template has never changed.</p>
      ) : null}
      <fieldset class="o-choices">
        <legend class="visually-hidden">Revision</legend>
        {revisions?.map(({ number, images }) => (
          <label key={number}>
            <input
              type="radio"
              name="revision"
              checked={number === selectedRevision}
              onChange={() => setSelectedRevision(number)}
            />
            <span>
              Revision {number} <span class="muted mono">{images.join(', ')}</span>
            </span>
          </label>
        ))}
      </fieldset>
    </Dialog>
  );
}

/** Returns all revisions except the newest, latest first. */
async function readRevisions({ kind, namespace, uid }: Workload): Promise<Revision[]> {
  const resource = kind === 'Deployment' ? 'replicasets' : 'controllerrevisions';
  const { items } = await list(`/apis/apps/v1/namespaces/${namespace}/${resource}`);
  const ownedItems = items.filter(
    ({ metadata }) => metadata.ownerReferences?.some((owner) => owner.uid === uid) === true,
  );
  const revisions = ownedItems.map((item) => {
    const annotation = item.metadata.annotations?.['deployment.kubernetes.io/revision'];
    const number = Number(kind === 'Deployment' ? annotation : item.revision) || 0;
    const workloadSpec = kind === 'Deployment' ? item.spec : isObject(item.data) ? item.data.spec : undefined;
    const template = isObject(workloadSpec) ? workloadSpec.template : undefined;
    return { number, images: isObject(template) ? imagesOf(template) : [], object: { ...item } };
  });
  return revisions.sort((a, b) => b.number - a.number).slice(1);
}
