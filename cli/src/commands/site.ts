import type { CustomFolders } from '../features/site/site-files.js';
import type { AddCommand } from '../flags/add-command.js';
import { examples } from '../flags/help.js';

export const addSiteCommand: AddCommand = (program, host) => {
  program
    .command('site')
    .description('generate a static site that runs a whole cluster in a browser tab')
    .argument('<folder>', 'output directory: new, empty, or written by this command before')
    .option('--exercises <folder>', 'directory with your own exercises, each in NAME.yaml')
    .option('--labs <folder>', 'directory with your own labs, each in NAME/lab.yaml')
    .option('--only-own', 'leave out the built-in course, labs and exercises')
    .option('--no-play', 'skip testing your labs and exercises in a simulated cluster')
    .addHelpText('after', examples('kubelab site public', 'kubelab site public --exercises my-exercises'))
    .action(async (folder: string, options: CustomFolders & { play: boolean }) => {
      const { ensureWebWorkerBundle, writeSite } = await import('../actions/site/write-site.js');
      const [exercises, labs] = [options.exercises, options.labs].map(
        (path) => path && host.resolvePath(path),
      );
      await ensureWebWorkerBundle(host);
      await writeSite(host, host.resolvePath(folder), { ...options, exercises, labs });
    });
};
