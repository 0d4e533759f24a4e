import type { AddCommand } from '../flags/add-command.js';
import { addAdd } from './add.js';
import { addAddons } from './addons.js';
import { addBackup } from './backup.js';
import { addByHand } from './by-hand.js';
import { addChaos } from './chaos.js';
import { addCheck } from './check.js';
import { addClusters } from './clusters.js';
import { addComposeFile } from './compose-file.js';
import { addDashboard } from './dashboard.js';
import { addDoctor } from './doctor.js';
import { addDown } from './down.js';
import { addEnv } from './env.js';
import { addEnvtest } from './envtest.js';
import { addExercise } from './exercise-with-backup.js';
import { addFinish } from './finish.js';
import { addEnvtestKubectl } from './hidden/envtest-kubectl.js';
import { addInside } from './hidden/inside.js';
import { addSelfTest } from './hidden/prove.js';
import { addRestoreVolumes } from './hidden/restore-volumes.js';
import { addSetUpContainers } from './hidden/set-up-containers.js';
import { addSuperviseContainers } from './hidden/supervise-containers.js';
import { addHistory } from './history.js';
import { addImage } from './image.js';
import { addImages } from './images.js';
import { addIncidents } from './incidents.js';
import { addJoinCommand } from './join-command.js';
import { addKill, otherControlCommands } from './kill.js';
import { addKubectl } from './kubectl.js';
import { addLogs } from './logs.js';
import { addMetrics } from './metrics.js';
import { addRemove } from './remove.js';
import { addReplace } from './replace.js';
import { addRestore } from './restore.js';
import { addRoles } from './roles.js';
import { addScenario } from './scenario-with-tests.js';
import { addServices } from './services.js';
import { addShake } from './shake.js';
import { addSite } from './site.js';
import { addStatus } from './status.js';
import { addTest } from './test.js';
import { addTrace } from './trace.js';
import { addUp } from './up.js';
import { addVerdict } from './verdict.js';
import { addWhich } from './which.js';
import { addWhy } from './why.js';

interface CommandGroup {
  readonly title: string;
  readonly commands: readonly AddCommand[];
}

/** Returns all commands, in the groups and the order of `kubelab help --all`. */
export function commandGroups(exit: (code: number) => void): readonly CommandGroup[] {
  return [
    {
      title: 'Run a cluster',
      commands: [
        (program, host, getDataDirectory) => addUp(program, host, getDataDirectory, exit),
        addDown,
        addStatus,
        addKubectl,
        addDashboard,
      ],
    },
    { title: 'Break and observe it', commands: [addKill, addChaos, addIncidents, addWhy, addTrace, addLogs] },
    { title: 'Test an application', commands: [addTest, addScenario] },
    { title: 'Deploy applications', commands: [addServices, addImage, addImages, addAddons, addEnv] },
    { title: 'Control components', commands: otherControlCommands },
    { title: 'Inspect components', commands: [addWhich, addMetrics, addHistory, addVerdict, addCheck] },
    { title: 'Learn and teach', commands: [addExercise, addByHand, addSite] },
    {
      title: 'Change the cluster',
      commands: [
        addAdd,
        addRemove,
        addReplace,
        addFinish,
        addBackup,
        addRestore,
        addComposeFile,
        addJoinCommand,
        addRoles,
      ],
    },
    { title: 'Test an operator', commands: [addEnvtest, addShake] },
    { title: 'This machine', commands: [addDoctor, addClusters] },
  ];
}

/**
 * Internal commands that are omitted from the help. kubelab invokes them in containers, in new namespaces,
 * and from the scripts of `envtest`.
 */
export const hiddenCommands: readonly AddCommand[] = [
  addSetUpContainers,
  addSuperviseContainers,
  addInside,
  addSelfTest,
  addRestoreVolumes,
  addEnvtestKubectl,
];
