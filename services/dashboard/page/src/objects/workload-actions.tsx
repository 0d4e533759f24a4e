import { isObject, type JsonObject } from '@kubelab/api/json';
import { messageOf } from '@kubelab/world/helpers';
import { useEffect, useState } from 'preact/hooks';
import { list } from '../api.js';
import { clusterNowMs } from '../cluster-clock.js';
import { link } from '../router.js';
import { session } from '../session.js';
import { Dialog } from '../ui/dialog.js';
import { pathOf } from './model/kinds.js';
import { type Patch, pausePatch, restartPatch, scalePatch, undoPatch } from './model/rollout-patches.js';
import { canPause, imagesOf, type ReplicaSetInfo, type Workload } from './model/workloads.js';
import { PermittedButton } from './permitted-button.js';
import { patchObject } from './writes.js';

const replicasMax = 10_000;

interface OpenDialog {
  readonly action: 'scale' | 'restart' | 'undo';
  /** The workload when the dialog opened. The action fails if its spec has changed since then. */
  readonly workload: Workload;
}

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
  const [openDialog, setOpenDialog] = useState<OpenDialog | undefined>(undefined);
  const [error, setError] = useState('');
  const [traceId, setTraceId] = useState('');
  const sendPatch = async (patch: Patch, subresource = '') => {
    const { version } = openDialog?.workload ?? workload;
    setTraceId(
      await patchObject({ path: pathOf(resourceOf(workload), workload), version }, patch, subresource),
    );
    setError('');
  };
  const sendWithoutDialog = (patch: Patch) => {
    sendPatch(patch).catch((failure: unknown) => setError(messageOf(failure)));
  };
  const open = (action: OpenDialog['action']) => () => setOpenDialog({ action, workload });
  const close = () => setOpenDialog(undefined);
  return (
    <div class="o-actions">
      {error === '' ? null : (
        <span class="o-bad" role="alert">
          {error}
        </span>
      )}
      {traceId === '' || error !== '' || session.value?.operator !== true ? null : (
        <a class="o-trace" href={link('/traces', traceId)}>
          View the trace
        </a>
      )}
      {kind === 'Deployment' || kind === 'StatefulSet' ? (
        <ActionButton text="Scale" subresource="scale" workload={workload} onClick={open('scale')} />
      ) : null}
      {kind === 'Job' ? null : <ActionButton text="Restart" workload={workload} onClick={open('restart')} />}
      {kind === 'Job' ? null : <ActionButton text="Undo" workload={workload} onClick={open('undo')} />}
      {(kind === 'Deployment' || kind === 'Job') && canPause(workload) ? (
        <ActionButton
          text={pauseLabel(kind, paused)}
          workload={workload}
          onClick={() => sendWithoutDialog(pausePatch(kind, !paused))}
        />
      ) : null}
      {openDialog?.action === 'scale' ? (
        <ScaleDialog
          workload={workload}
          onClose={close}
          send={(count) => sendPatch(scalePatch(count), '/scale')}
        />
      ) : null}
      {openDialog?.action === 'restart' ? (
        <Dialog
          title={`Restart ${workload.name}?`}
          actionLabel="Restart"
          onClose={close}
          onAction={() => sendPatch(restartPatch(clusterNowMs()))}
        >
          <p>All pods are replaced by new ones, a few at a time, as in a rollout.</p>
        </Dialog>
      ) : null}
      {openDialog?.action === 'undo' ? (
        <UndoDialog workload={workload} onClose={close} send={sendPatch} />
      ) : null}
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
  readonly subresource?: string;
  readonly onClick: () => void;
}) {
  const { namespace, name } = props.workload;
  const { group, resource } = resourceOf(props.workload);
  return (
    <PermittedButton
      permission={{ verbs: ['patch'], group, resource, subresource: props.subresource, namespace, name }}
      class="button button-small"
      aria-label={`${props.text} ${props.workload.name}`}
      onClick={props.onClick}
    >
      {props.text}
    </PermittedButton>
  );
}

function resourceOf({ kind }: Workload) {
  const group = kind === 'Job' ? 'batch' : 'apps';
  return { group, version: 'v1', resource: `${kind.toLowerCase()}s`, namespaced: true };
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
