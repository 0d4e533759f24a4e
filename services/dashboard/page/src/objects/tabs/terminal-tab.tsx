import { isObject, type JsonObject } from '@kubelab/api/json';
import { useEffect, useRef, useState } from 'preact/hooks';
import { browserCluster } from '../../tab/browser-cluster.js';
import { effectiveTheme } from '../../theme.js';
import { Notice } from '../../ui/notice.js';
import { PermittedButton } from '../permitted-button.js';
import { containersOf } from './logs-tab.js';

/** The result of openTerminal(), whose module is loaded only when the first command runs. */
type TerminalHandle = { setTheme(): void; close(): void };

/** Runs a command in a container with a terminal (exec). It keeps running while another tab is shown. */
export function TerminalTab({ pod, isShown }: { readonly pod: JsonObject; readonly isShown: boolean }) {
  const containers = containersOf(pod);
  const [selectedContainer, setSelectedContainer] = useState('');
  const container = containers.includes(selectedContainer) ? selectedContainer : (containers[0] ?? '');
  const [command, setCommand] = useState('/bin/sh');
  const [execRequest, setExecRequest] = useState<
    { readonly container: string; readonly command: string } | undefined
  >(undefined);
  const [exitMessage, setExitMessage] = useState<string | undefined>(undefined);
  const status = isObject(pod.status) ? pod.status : {};
  const isRunning = status.phase === 'Running';
  const { namespace, name } = isObject(pod.metadata) ? pod.metadata : {};
  if (!isShown && execRequest === undefined) return null;
  if (browserCluster.value !== undefined)
    return (
      <Notice title="A simulated container has no interactive shell">
        Use <code>kubectl exec {String(name)} -- env</code> in the terminal below for single commands.
      </Notice>
    );
  return (
    <div class="o-terminal-tab" hidden={!isShown}>
      <form
        class="o-bar"
        onSubmit={(event) => {
          event.preventDefault();
          setExitMessage(undefined);
          setExecRequest({ container, command });
        }}
      >
        <label class="o-inline">
          <span>Container</span>
          <select
            class="input"
            value={container}
            onChange={(event) => setSelectedContainer(event.currentTarget.value)}
          >
            {containers.map((name) => (
              <option key={name} value={name}>
                {name}
              </option>
            ))}
          </select>
        </label>
        <label class="o-inline">
          <span>Command</span>
          <input
            class="input mono"
            spellcheck={false}
            value={command}
            onInput={(event) => setCommand(event.currentTarget.value)}
          />
        </label>
        <PermittedButton
          permission={{
            verbs: ['get', 'create'],
            group: '',
            resource: 'pods',
            subresource: 'exec',
            namespace: String(namespace),
            name: String(name),
          }}
          type="submit"
          class="button button-primary"
          disabled={!isRunning || command.trim() === ''}
        >
          {execRequest === undefined ? 'Open' : 'Open again'}
        </PermittedButton>
        {exitMessage === undefined ? null : (
          <p class="muted" role="status">
            {exitMessage}
          </p>
        )}
      </form>
      {isRunning ? null : (
        <Notice title="The container is not running">
          Commands need a running container. The pod's phase is {String(status.phase)}.
        </Notice>
      )}
      {isRunning && execRequest === undefined ? (
        <Notice title="Run a command in the container">
          The default is a shell. Ctrl+D exits it. To leave the terminal with the keyboard, press Escape, then
          Tab.
        </Notice>
      ) : null}
      {execRequest === undefined ? null : (
        <TerminalScreen pod={pod} execRequest={execRequest} onEnd={setExitMessage} />
      )}
    </div>
  );
}

function TerminalScreen(props: {
  readonly pod: JsonObject;
  readonly execRequest: { readonly container: string; readonly command: string };
  readonly onEnd: (message: string) => void;
}) {
  const { pod, execRequest } = props;
  const elementRef = useRef<HTMLDivElement>(null);
  const terminal = useRef<TerminalHandle | undefined>(undefined);
  const metadata = isObject(pod.metadata) ? pod.metadata : {};
  const podPath = `/api/v1/namespaces/${String(metadata.namespace)}/pods/${String(metadata.name)}`;
  useEffect(() => {
    let isUnmounted = false;
    const loadAndOpen = async () => {
      const { openTerminal } = await import('./terminal.js');
      if (isUnmounted || elementRef.current === null) return;
      const command = execRequest.command.trim().split(/\s+/);
      terminal.current = openTerminal(elementRef.current, {
        podPath,
        container: execRequest.container,
        command,
        onEnd: props.onEnd,
      });
    };
    loadAndOpen().catch((error: unknown) =>
      props.onEnd(`The terminal could not be loaded: ${String(error)}`),
    );
    return () => {
      isUnmounted = true;
      terminal.current?.close();
      terminal.current = undefined;
    };
  }, [execRequest]);
  useEffect(() => effectiveTheme.subscribe(() => terminal.current?.setTheme()), []);
  return <div class="o-terminal" ref={elementRef} />;
}
