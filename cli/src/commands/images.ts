import type { Command } from 'commander';
import type { AddCommand } from '../flags/add-command.js';
import { outputOption } from '../flags/help.js';
import type { CommandHost } from '../host/command-host.js';

/** Adds the options and action shared by `kubelab images` and `kubelab image ls`. */
export function configureImageList(
  command: Command,
  host: CommandHost,
  getDataDirectory: () => string,
): void {
  command
    .addOption(outputOption('table'))
    .option('--cache', 'show the directory and size of the image cache of failover tests')
    .action(async ({ output, cache }: { readonly output: 'table' | 'json'; readonly cache?: true }) => {
      if (cache) return (await import('../actions/images/image-cache.js')).showImageCache(host, output);
      const { listImages } = await import('../actions/images/images.js');
      await listImages(host, getDataDirectory(), output);
    });
}

export const addImagesCommand: AddCommand = (program, host, getDataDirectory) => {
  configureImageList(
    program.command('images').description("alias for 'kubelab image ls'"),
    host,
    getDataDirectory,
  );
};
