import { UsageError } from '@kubelab/terminal';
import type { AddCommands } from '../../command-line/command-host.js';
import { examples, outputOption } from '../../command-line/help.js';
import type { ActionHost } from '../../in-tab/action-host.js';
import type { WhyOptions } from './why.js';

interface WhyCommandOptions extends Omit<WhyOptions, 'pod'> {
  readonly to?: string;
  readonly toNamespace?: string;
}

export const addWhy: AddCommands<ActionHost> = (program, host, data, withCode) => {
  program
    .command('why')
    .description("explain the scheduler's decision about a pod, or whether the pod can connect to something")
    .argument('[pod]', 'NAME or NAMESPACE/NAME, or ingress/NAME for the connections to its backends')
    .option('--to <target>', 'explain connections to pod/NAME:PORT, service/NAME:PORT or ADDRESS:PORT')
    .option('--to-namespace <namespace>', "namespace of the target (default: the pod's)")
    .option(
      '-f, --file <manifest>',
      'explain a pod or workload that does not exist yet (- reads standard input)',
    )
    .option('-n, --namespace <namespace>', 'namespace of the pod', 'default')
    .option('--all', 'show all remembered decisions, not only the latest', false)
    .addOption(outputOption('text'))
    .addHelpText(
      'after',
      examples(
        'kubelab why web-7d4f',
        'kubelab why -f pod.yaml',
        'kubelab why web -n prod -o json',
        'kubelab why web-7d4f --to service/db:5432',
        'kubelab why ingress/shop',
      ),
    )
    .action(async (pod: string | undefined, options: WhyCommandOptions) => {
      const { to, toNamespace, ...rest } = options;
      const isAboutIngress = pod !== undefined && /^ing(ress(es)?)?\//i.test(pod);
      if (to === undefined && !isAboutIngress) {
        const { why } = host.actions ?? (await import('./why.js'));
        await withCode(why(host, data(), { ...rest, pod }));
        return;
      }
      if (pod === undefined)
        throw new UsageError('name the pod that connects: kubelab why POD --to TARGET', 2);
      const { whyConnection } = host.actions ?? (await import('./why-connection.js'));
      const { namespace, output } = rest;
      const explain = async () => {
        const code = await whyConnection(host, data(), { from: pod, to, toNamespace, namespace, output });
        if (code !== undefined) return code;
        const { why } = host.actions ?? (await import('./why.js'));
        return why(host, data(), { ...rest, pod });
      };
      await withCode(explain());
    });
};
