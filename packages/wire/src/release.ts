/**
 * A cluster consists of one release. Its components and the `kubelab` command call each other without
 * negotiating a version, so none of them tolerates a peer of another release. This file has everything that
 * kubelab says about a mismatch.
 *
 * Components
 * - cluster.json names the release that started the cluster. While a cluster of another release runs, a
 *   command fails before it sends a request (`requireCluster` in the CLI).
 * - Each component reports its release in `debug.status`, so `kubelab status` also finds a cluster in which
 *   only some components were replaced.
 * - `down`, `env` and `kubectl` work with every release. A stopped cluster is never refused.
 * - Only the release number counts, so components that were rebuilt from edited sources pass.
 *
 * Compose and Swarm files
 * - A file passes its format to its containers. It stays valid across releases until that format changes.
 * - In Compose, every command except `compose-file` checks the format. That includes `set-up`, for which all
 *   components wait. The file that `kubelab add` generates is not checked: each change writes it again.
 * - A Swarm stack has no `set-up`, so its components check the format.
 */

/** The version in package.json. It is compiled in, because `git pull` changes that file before the build. */
export const release = '0.25.0';

export const fileFormatVariable = 'KUBELAB_FILE_FORMAT';
/** Increment it if earlier Compose or Swarm files stop working, or lack something that they must have. */
export const fileFormat = 1;

const restartRemedies = {
  processes: "Restart it with 'kubelab down' and 'kubelab up'",
  byHand: "Stop it with 'kubelab down', and start its components again with 'kubelab by-hand start'",
  compose: "Rebuild and restart it with 'docker compose up --build --detach'",
  swarm: 'Rebuild the image and deploy the stack again (docs/tasks/swarm.md#updating)',
} as const;

export type ClusterKind = keyof typeof restartRemedies;

/** `subject` is the cluster, or a list of components. `found` is undefined if it names no release. */
export function describeOtherRelease(subject: string, found: string | undefined, kind: ClusterKind): string {
  const other = found === undefined ? 'an earlier release of kubelab' : `kubelab ${found}`;
  return `this command is from kubelab ${release}, but ${other} runs in ${subject}. ${restartRemedies[kind]}; the cluster keeps its data`;
}

/** Returns undefined if the Compose or Swarm file of this process is current, or if it has no such file. */
export function describeOtherFile(
  env: Readonly<Record<string, string | undefined>>,
  kind: 'compose' | 'swarm',
): string | undefined {
  // Files without a format are recognized by the variables of their health checks and of their topology.
  const isFromFile = [fileFormatVariable, 'KUBELAB_HEALTH_DIRECTORY', 'KUBELAB_FILE_SHAPE'].some(
    (name) => env[name],
  );
  const found = Number(env[fileFormatVariable] ?? 0);
  if (!isFromFile || found === fileFormat) return undefined;
  const file = kind === 'compose' ? 'Compose file' : 'stack file';
  if (found > fileFormat)
    return `the ${file} is from a later release than the image, which has kubelab ${release}. ${restartRemedies[kind]}; the cluster keeps its data`;
  const remedy =
    kind === 'compose'
      ? "Regenerate it with './kubelab compose-file' and the same options, or use this release's docker-compose.yml. Then run 'docker compose up --build --detach'"
      : "Deploy this release's deploy/swarm/stack.yml (docs/tasks/swarm.md#updating)";
  return `the ${file} is from an earlier release, and does not work with kubelab ${release}. ${remedy}; the cluster keeps its data`;
}
