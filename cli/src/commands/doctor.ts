import type { AddCommand } from '../flags/add-command.js';
import { outputOption } from '../flags/help.js';

export const addDoctorCommand: AddCommand = (program, host, getDataDirectory, withExitCode) => {
  program
    .command('doctor')
    .description(
      'check which features work on this machine and how to enable the rest; exits with 1 if containers do not work',
    )
    .addOption(outputOption('text'))
    .action(async ({ output }: { output: 'text' | 'json' }) => {
      const { doctor } = await import('../actions/lifecycle/doctor.js');
      await withExitCode(doctor(host, getDataDirectory(), output));
    });
};
