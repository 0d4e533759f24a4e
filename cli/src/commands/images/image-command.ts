import type { Command } from 'commander';
import type { CommandHost } from '../../command-line/command-host.js';
import { examples, outputOption } from '../../command-line/help.js';

/** Adds `kubelab images` and `kubelab image load|pull|rm`. */
export function addImages(program: Command, host: CommandHost, data: () => string): void {
  const list = async ({ output }: { readonly output: 'table' | 'json' }) => {
    const { listImages } = await import('./images.js');
    await listImages(host, data(), output);
  };
  program
    .command('images')
    .description('list the images on this machine, and running pulls')
    .addOption(outputOption('table'))
    .action(list);
  const image = program.command('image').description('load, pull and remove images');
  image
    .command('load')
    .description("add images from what 'docker save' writes, or from an OCI image layout (file or folder)")
    .argument('<file>', 'file or folder; - reads standard input')
    .option('--name <name:tag>', 'name for an image that has none in the file')
    .addHelpText(
      'after',
      examples('docker save web:1 | kubelab image load -', 'kubelab image load build/web.tar --name web:2'),
    )
    .action(async (file: string, options: { readonly name?: string }) => {
      const { loadImageFile } = await import('./images.js');
      await loadImageFile(host, data(), { file, ...options });
    });
  image
    .command('pull')
    .description('fetch an image before pods need it')
    .argument('<name>', 'for example nginx:1.27 or ghcr.io/team/web@sha256:...')
    .action(async (name: string) => {
      const { pullImageByName } = await import('./images.js');
      await pullImageByName(host, data(), name);
    });
  image
    .command('rm')
    .description('remove images; running containers keep their files')
    .argument('<name...>')
    .action(async (names: string[]) => {
      const { removeImages } = await import('./images.js');
      await removeImages(host, data(), names);
    });
  image.command('ls').description('the same as kubelab images').addOption(outputOption('table')).action(list);
}
