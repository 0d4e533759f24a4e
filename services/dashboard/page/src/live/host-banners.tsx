import { isFailure, mergeConditions, remedyWith } from '@kubelab/component/host-conditions';
import { Banner } from '../ui/banner.js';
import { cliCommand } from './cli-command.js';
import { components } from './live.js';
import { lazyComponent } from './topology/lazy-component.js';

const Advice = lazyComponent(async () => (await import('../ui/advice.js')).Advice);

/** One busy component says little about the machine. */
const shortComponentsMin = 2;

/** A banner above every view for a CPU shortage, and for each host condition such as a full disk. */
export function HostBanners() {
  const conditions = mergeConditions(components.value.flatMap((component) => component.conditions ?? []));
  const shortCount = components.value.filter(
    ({ isShortOfCpu, state }) => isShortOfCpu && state !== 'down',
  ).length;
  const kubelab = cliCommand();
  return (
    <>
      {shortCount < shortComponentsMin ? null : (
        <Banner tone="warn" title="The machine is short of CPU time.">
          Everything is slower, and a component with no response may only be waiting for a CPU.
        </Banner>
      )}
      {conditions.map((condition) => (
        <Banner
          key={condition.kind}
          tone={isFailure(condition) ? 'bad' : 'warn'}
          title={`${condition.problem.replace(/^(the|this) /, (word) => `T${word.slice(1)}`)}.`}
        >
          <Advice text={`To fix this, ${remedyWith(kubelab, condition)}.`} />
        </Banner>
      ))}
    </>
  );
}
