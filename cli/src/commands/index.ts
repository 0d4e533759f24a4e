import type { AddCommand } from '../flags/add-command.js';
import { addAddCommand } from './add.js';
import { addAddonsCommand } from './addons.js';
import { addBackupCommand } from './backup.js';
import { addByHandCommand } from './by-hand.js';
import { addChaosCommand } from './chaos.js';
import { addCheckCommand } from './check.js';
import { addClustersCommand } from './clusters.js';
import { addComposeFileCommand } from './compose-file.js';
import { addDashboardCommand } from './dashboard.js';
import { addDoctorCommand } from './doctor.js';
import { addDownCommand } from './down.js';
import { addEnvCommand } from './env.js';
import { addEnvtestCommand } from './envtest.js';
import { addExerciseCommand } from './exercise-with-backup.js';
import { addFinishCommand } from './finish.js';
import { addEnvtestKubectlCommand } from './hidden/envtest-kubectl.js';
import { addInsideCommand } from './hidden/inside.js';
import { addSelfTestCommand } from './hidden/prove.js';
import { addRestoreVolumesCommand } from './hidden/restore-volumes.js';
import { addSetUpContainersCommand } from './hidden/set-up-containers.js';
import { addSuperviseContainersCommand } from './hidden/supervise-containers.js';
import { addHistoryCommand } from './history.js';
import { addImageCommand } from './image.js';
import { addImagesCommand } from './images.js';
import { addIncidentsCommand } from './incidents.js';
import { addJoinCommand } from './join-command.js';
import { addKillCommand, otherControlCommands } from './kill.js';
import { addKubectlCommand } from './kubectl.js';
import { addLogsCommand } from './logs.js';
import { addMetricsCommand } from './metrics.js';
import { addRemoveCommand } from './remove.js';
import { addReplaceCommand } from './replace.js';
import { addRestoreCommand } from './restore.js';
import { addRolesCommand } from './roles.js';
import { addScenarioCommand } from './scenario-with-tests.js';
import { addServicesCommand } from './services.js';
import { addShakeCommand } from './shake.js';
import { addSiteCommand } from './site.js';
import { addStatusCommand } from './status.js';
import { addTestCommand } from './test.js';
import { addTraceCommand } from './trace.js';
import { addUpCommand } from './up.js';
import { addVerdictCommand } from './verdict.js';
import { addWhichCommand } from './which.js';
import { addWhyCommand } from './why.js';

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
        (program, host, getDataDirectory) => addUpCommand(program, host, getDataDirectory, exit),
        addDownCommand,
        addStatusCommand,
        addKubectlCommand,
        addDashboardCommand,
      ],
    },
    {
      title: 'Break and observe it',
      commands: [
        addKillCommand,
        addChaosCommand,
        addIncidentsCommand,
        addWhyCommand,
        addTraceCommand,
        addLogsCommand,
      ],
    },
    { title: 'Test an application', commands: [addTestCommand, addScenarioCommand] },
    {
      title: 'Deploy applications',
      commands: [addServicesCommand, addImageCommand, addImagesCommand, addAddonsCommand, addEnvCommand],
    },
    { title: 'Control components', commands: otherControlCommands },
    {
      title: 'Inspect components',
      commands: [addWhichCommand, addMetricsCommand, addHistoryCommand, addVerdictCommand, addCheckCommand],
    },
    { title: 'Learn and teach', commands: [addExerciseCommand, addByHandCommand, addSiteCommand] },
    {
      title: 'Change the cluster',
      commands: [
        addAddCommand,
        addRemoveCommand,
        addReplaceCommand,
        addFinishCommand,
        addBackupCommand,
        addRestoreCommand,
        addComposeFileCommand,
        addJoinCommand,
        addRolesCommand,
      ],
    },
    { title: 'Test an operator', commands: [addEnvtestCommand, addShakeCommand] },
    { title: 'This machine', commands: [addDoctorCommand, addClustersCommand] },
  ];
}

/**
 * Internal commands that are omitted from the help. kubelab invokes them in containers, in new namespaces,
 * and from the scripts of `envtest`.
 */
export const hiddenCommands: readonly AddCommand[] = [
  addSetUpContainersCommand,
  addSuperviseContainersCommand,
  addInsideCommand,
  addSelfTestCommand,
  addRestoreVolumesCommand,
  addEnvtestKubectlCommand,
];
