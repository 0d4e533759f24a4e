import { useComputed } from '@preact/signals';
import { stopwatchText } from '../model/format.js';
import { Icon } from '../ui/icon.js';
import { useKeys } from '../ui/use-keys.js';
import { activeDialog } from './dialogs.js';
import { getCluster, isPaused, showErrorOnFailure } from './state.js';
import { dropNext, stepToNextMessage } from './stepping.js';

const speedGroups = { 'Slow motion': [0.01, 0.1, 0.5], 'Real time': [1], 'Fast forward': [3, 10, 60] };
const speeds = Object.values(speedGroups).flat();
const icons = {
  pause: 'M8 5v14M16 5v14',
  resume: 'M7 5l12 7-12 7z',
  step: 'M5 6l9 6-9 6zM18 5v14',
  rewind: 'M12 6l-8 6 8 6zM20 6l-8 6 8 6z',
  link: 'M10 14a4 4 0 0 0 6 0l3-3a4 4 0 0 0-6-6l-1 1m2 4a4 4 0 0 0-6 0l-3 3a4 4 0 0 0 6 6l1-1',
  startOver: 'M19.5 12a7.5 7.5 0 1 1-2.5-5.6M18 3v4h-4',
  about: 'M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18Zm0 8v5m0-8h.01',
};

/** The toolbar that controls the in-browser cluster's virtual time: pause, speed, single steps and rewind. */
export function TimeBar() {
  const speed = useComputed(() => getCluster().time.value.speed).value;
  const elapsedText = useComputed(() => {
    const text = stopwatchText(getCluster().time.value.elapsedMs);
    // Show milliseconds only while paused or in slow motion.
    return isPaused.value || getCluster().time.value.speed < 1 ? text : text.slice(0, -4);
  });
  const togglePause = () => showErrorOnFailure(isPaused.value ? getCluster().resume() : getCluster().pause());
  const setSpeed = (newSpeed = speed) => showErrorOnFailure(getCluster().setSpeed(newSpeed));
  const dialogOpener = (name: typeof activeDialog.value) => () => (activeDialog.value = name);
  useKeys({
    p: togglePause,
    n: stepToNextMessage,
    d: dropNext,
    '-': () => setSpeed(speeds.findLast((other) => other < speed)),
    '+': () => setSpeed(speeds.find((other) => other > speed)),
    r: dialogOpener('rewind'),
    l: dialogOpener('link'),
    '?': dialogOpener('about'),
  });
  return (
    <section class={`time-bar ${isPaused.value ? 'time-bar-paused' : ''}`} aria-label="The cluster's time">
      <ToolbarButton icon={icons.rewind} label="Rewind" shortcut="R" onClick={dialogOpener('rewind')} />
      <ToolbarButton
        icon={isPaused.value ? icons.resume : icons.pause}
        label={isPaused.value ? 'Resume' : 'Pause'}
        class={`time-toggle ${isPaused.value ? 'button-primary' : ''}`}
        shortcut="P"
        onClick={togglePause}
      />
      <ToolbarButton icon={icons.step} label="Next message" shortcut="N" onClick={stepToNextMessage} />
      <span class="time-label muted" aria-hidden="true">
        Speed
      </span>
      <select
        class="input"
        aria-label="Speed"
        title="Speed (- and +)"
        value={speed}
        onChange={(event) => setSpeed(Number(event.currentTarget.value))}
      >
        {Object.entries(speedGroups).map(([label, values]) => (
          <optgroup key={label} label={label}>
            {values.map((value) => (
              <option key={value} value={value}>
                {value}×
              </option>
            ))}
          </optgroup>
        ))}
      </select>
      <span class="time-clock number" title="Time since the cluster started">
        <strong role="timer">{elapsedText}</strong>{' '}
        <span class="time-label" role="status">
          {isPaused.value ? 'paused' : ''}
        </span>
      </span>
      <ToolbarButton
        icon={icons.about}
        label="What is simulated?"
        class="button-quiet"
        shortcut="?"
        onClick={dialogOpener('about')}
      />
      <ToolbarButton
        icon={icons.startOver}
        label="Start over"
        class="button-quiet"
        onClick={dialogOpener('startOver')}
      />
      <ToolbarButton icon={icons.link} label="Copy a link" shortcut="L" onClick={dialogOpener('link')} />
    </section>
  );
}

function ToolbarButton(props: {
  readonly icon: string;
  readonly label: string;
  readonly shortcut?: string;
  readonly class?: string;
  readonly onClick: () => void;
}) {
  const { label, shortcut } = props;
  return (
    <button
      type="button"
      class={`button ${props.class ?? ''}`}
      aria-label={label}
      aria-keyshortcuts={shortcut}
      title={shortcut === undefined ? label : `${label} (${shortcut})`}
      onClick={props.onClick}
    >
      <Icon path={props.icon} size={16} />
      <span class="time-label">{label}</span>
    </button>
  );
}
