import type { Verb } from '../session.js';
import { apiResources, apiVersions } from './api-resources.js';
import { apply, viewLastApplied } from './apply.js';
import { attach } from './attach.js';
import { canI, whoAmI } from './auth.js';
import { autoscale } from './autoscale.js';
import { certificateDecisions } from './certificate.js';
import { clusterInfo } from './cluster-info.js';
import { cordon, uncordon } from './cordon.js';
import { create } from './create.js';
import { createServiceAccount, rbacCreateCommands } from './create-access.js';
import { createConfigMap } from './create-configmap.js';
import { createDeployment } from './create-deployment.js';
import { createIngress } from './create-ingress.js';
import { createCronJob, createJob } from './create-job.js';
import { createNamespace } from './create-namespace.js';
import { createDisruptionBudget, createPriorityClass } from './create-policies.js';
import { createQuota } from './create-quota.js';
import { createRegistrySecret, createSecret, createTlsSecret } from './create-secret.js';
import { createServiceVerbs } from './create-service.js';
import { createToken } from './create-token.js';
import { debug } from './debug.js';
import { remove } from './delete.js';
import { describe } from './describe.js';
import { diff } from './diff.js';
import { drain } from './drain.js';
import { edit } from './edit.js';
import { events } from './events.js';
import { exec } from './exec.js';
import { explain } from './explain.js';
import { expose } from './expose.js';
import { get } from './get.js';
import { kustomize } from './kustomize.js';
import { annotate, label } from './label.js';
import { logs } from './logs.js';
import { patch } from './patch.js';
import { replace } from './replace.js';
import { rolloutHistory } from './rollout-history.js';
import { rolloutPause, rolloutResume } from './rollout-pause.js';
import { rolloutRestart } from './rollout-restart.js';
import { rolloutStatus } from './rollout-status.js';
import { rolloutUndo } from './rollout-undo.js';
import { run } from './run.js';
import { scale } from './scale.js';
import { setEnv } from './set-env.js';
import { setImage } from './set-image.js';
import { setResources } from './set-resources.js';
import { setSelector } from './set-selector.js';
import { setServiceAccount } from './set-serviceaccount.js';
import { taint } from './taint.js';
import { topNode, topPod } from './top.js';
import { version } from './version.js';
import { wait } from './wait.js';

/**
 * All commands of the built-in kubectl, in the order in which help lists them. A command must precede its
 * subcommands (`create` before `create job`), because the last match wins.
 */
export const verbs: readonly Verb[] = [
  get,
  describe,
  events,
  topNode,
  topPod,
  explain,
  apply,
  viewLastApplied,
  diff,
  kustomize,
  edit,
  replace,
  create,
  createDeployment,
  createNamespace,
  createConfigMap,
  createSecret,
  createRegistrySecret,
  createTlsSecret,
  ...createServiceVerbs,
  createIngress,
  createJob,
  createCronJob,
  createQuota,
  createDisruptionBudget,
  createPriorityClass,
  createServiceAccount,
  createToken,
  ...rbacCreateCommands,
  expose,
  run,
  remove,
  logs,
  exec,
  attach,
  debug,
  scale,
  autoscale,
  setImage,
  setEnv,
  setResources,
  setSelector,
  setServiceAccount,
  label,
  annotate,
  patch,
  rolloutStatus,
  rolloutHistory,
  rolloutRestart,
  rolloutUndo,
  rolloutPause,
  rolloutResume,
  wait,
  cordon,
  uncordon,
  drain,
  taint,
  canI,
  whoAmI,
  ...certificateDecisions,
  version,
  clusterInfo,
  apiResources,
  apiVersions,
];
