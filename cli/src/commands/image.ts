import type { Command } from 'commander';
import type { AddCommand } from '../flags/add-command.js';
import { examples } from '../flags/help.js';
import { configureImageList } from './images.js';

export const addImageCommand: AddCommand = (program, host, getDataDirectory) => {
  const image = program.command('image').description('load, pull, list and remove images');
  image
    .command('load')
    .description("load images from a 'docker save' archive or an OCI image layout")
    .argument('<file>', 'file or directory; - reads standard input')
    .option('--name <name:tag>', 'name to give an unnamed image')
    .addHelpText(
      'after',
      examples('docker save web:1 | kubelab image load -', 'kubelab image load build/web.tar --name web:2'),
    )
    .action(async (file: string, options: { readonly name?: string }) => {
      const { loadImageFile } = await import('../actions/images/images.js');
      await loadImageFile(host, getDataDirectory(), { file, ...options });
    });
  image
    .command('pull')
    .description('pull an image before pods need it')
    .argument('<name>', 'for example nginx:1.27 or ghcr.io/team/web@sha256:...')
    .action(async (name: string) => {
      const { pullImageByName } = await import('../actions/images/images.js');
      await pullImageByName(host, getDataDirectory(), name);
    });
  image
    .command('rm')
    .description('remove images; running containers keep their files')
    .argument('[name...]')
    .option('--cache', 'empty the image cache of failover tests instead')
    .action(async (names: string[], { cache }: { readonly cache?: true }, command: Command) => {
      if (cache && names.length > 0) command.error('error: --cache empties the whole cache; omit the names');
      if (cache) return (await import('../actions/images/image-cache.js')).emptyImageCache(host);
      if (names.length === 0) command.error("error: missing required argument 'name'");
      const { removeImages } = await import('../actions/images/images.js');
      await removeImages(host, getDataDirectory(), names);
    });
  configureImageList(
    image.command('ls').description('list the images on this machine and any pulls in progress'),
    host,
    getDataDirectory,
  );
};
