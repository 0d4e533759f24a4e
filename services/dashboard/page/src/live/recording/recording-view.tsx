import { parseRecording } from '@kubelab/telemetry/recording';
import { signal, useSignal } from '@preact/signals';
import { Playback } from '../../model/playback.js';
import { Notice } from '../../ui/notice.js';
import '../chaos/chaos.css';
import '../raft/raft.css';
import './recording.css';
import { messageOf } from '@kubelab/world/helpers';
import { Player } from './player.js';

/** The loaded recording. This is module state, so that it survives a switch to another view. */
const loadedRecording = signal<{ readonly name: string; readonly playback: Playback } | undefined>(undefined);

const bytesMax = 100 * 2 ** 20;

async function readRecordingText(file: File): Promise<string> {
  if (!file.name.endsWith('.gz')) {
    if (file.size > bytesMax)
      throw new Error(`${file.name} is too large: a recording may have at most ${bytesMax} bytes`);
    return file.text();
  }
  const reader = file.stream().pipeThrough(new DecompressionStream('gzip')).getReader();
  const chunks: Uint8Array<ArrayBuffer>[] = [];
  let totalBytes = 0;
  for (;;) {
    const { value, done } = await reader.read();
    if (done) break;
    totalBytes += value.byteLength;
    // A small compressed file may contain a lot of data, so limit the uncompressed size.
    if (totalBytes > bytesMax)
      throw new Error(`${file.name} is too large: a recording may have at most ${bytesMax} bytes of text`);
    chunks.push(value);
  }
  return new Blob(chunks).text();
}

/**
 * Lets the user open and play a recording of a cluster. The file is read in the browser and is not uploaded.
 */
export default function RecordingView() {
  const errorMessage = useSignal('');
  const isDraggingOver = useSignal(false);
  const isLoading = useSignal(false);
  const openFile = async (file: File | undefined) => {
    if (file === undefined) return;
    isLoading.value = true;
    try {
      loadedRecording.value = {
        name: file.name,
        playback: new Playback(parseRecording(await readRecordingText(file))),
      };
      errorMessage.value = '';
    } catch (failure) {
      errorMessage.value = messageOf(failure);
    }
    isLoading.value = false;
  };
  const recording = loadedRecording.value;
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: dropping is a second way; the button is the first
    <div
      class={`recording ${isDraggingOver.value ? 'recording-over' : ''}`}
      onDragOver={(event) => {
        event.preventDefault();
        isDraggingOver.value = true;
      }}
      onDragLeave={() => (isDraggingOver.value = false)}
      onDrop={(event) => {
        event.preventDefault();
        isDraggingOver.value = false;
        void openFile(event.dataTransfer?.files[0]);
      }}
    >
      <header class="view-head">
        <h1>Recording</h1>
        {recording === undefined ? null : (
          <RecordingSummary name={recording.name} playback={recording.playback} />
        )}
        <span class="spacer" />
        <label class="button">
          {recording === undefined ? 'Open a file' : 'Open another'}
          <input
            class="visually-hidden"
            type="file"
            accept=".ndjson,.jsonl,.json,.gz,.rec"
            onChange={(event) => void openFile(event.currentTarget.files?.[0])}
          />
        </label>
      </header>
      {errorMessage.value === '' ? null : (
        <Notice tone="bad" title="This file cannot be played">
          {errorMessage.value}
        </Notice>
      )}
      {recording === undefined ? (
        <Notice title={isLoading.value ? 'Reading …' : 'Drop a recording here'}>
          <code>kubelab trace record FILE</code> records a running cluster, and{' '}
          <code>kubelab trace --incident last --save FILE</code> saves past traffic. A failed run of{' '}
          <code>npm run sim</code> writes a recording, too. The file stays in your browser.
        </Notice>
      ) : (
        <Player key={recording.name} playback={recording.playback} />
      )}
    </div>
  );
}

function RecordingSummary({ name, playback }: { readonly name: string; readonly playback: Playback }) {
  const { header, entries, truncated } = playback.recording;
  return (
    <>
      <span class="muted">{name}</span>
      <span class="badge">
        {header.source === 'simulation' ? `simulation, seed ${header.seed ?? '?'}` : 'cluster'}
      </span>
      <span class="badge number">{entries.length.toLocaleString('en')} entries</span>
      {truncated ? <span class="badge badge-warn">truncated</span> : null}
    </>
  );
}
