import '@xterm/xterm/css/xterm.css';
import { FitAddon } from '@xterm/addon-fit';
import { type ITheme, Terminal } from '@xterm/xterm';
import { exec } from '../../api.js';
import { withConstructedStyles } from './terminal-styles.js';

const scrollbackLines = 5_000;

export interface TerminalOptions {
  /** The path of the pod. */
  readonly podPath: string;
  readonly container: string;
  readonly command: readonly string[];
  readonly onEnd: (message: string) => void;
}

/**
 * Opens a terminal in an element and attaches it to an exec session in a container. The terminal resizes with
 * the element.
 */
export function openTerminal(
  element: HTMLElement,
  options: TerminalOptions,
): { setTheme(): void; close(): void } {
  const terminal = new Terminal({
    fontFamily: getComputedStyle(document.documentElement).getPropertyValue('--mono'),
    fontSize: 13,
    scrollback: scrollbackLines,
    cursorBlink: true,
    screenReaderMode: true,
    theme: currentTheme(),
  });
  const fitAddon = new FitAddon();
  terminal.loadAddon(fitAddon);
  const styles = withConstructedStyles(() => terminal.open(element));
  const { podPath, container, command } = options;
  let isClosed = false;
  const session = exec(
    podPath,
    { container, command, terminal: true },
    {
      onOutput: (bytes) => terminal.write(bytes),
      onClose: (message) => {
        if (isClosed) return;
        terminal.write(`\r\n\u001b[2m${message}\u001b[0m\r\n`);
        options.onEnd(message);
      },
    },
  );
  session.resize(terminal.cols, terminal.rows);
  terminal.onData((text) => session.write(text));
  terminal.onResize(({ cols, rows }) => session.resize(cols, rows));
  allowKeyboardExit(terminal);
  const observer = new ResizeObserver(() => {
    // A hidden terminal keeps its size.
    if (element.clientWidth > 0) fitAddon.fit();
  });
  observer.observe(element);
  fitAddon.fit();
  terminal.focus();
  return {
    setTheme: () => {
      terminal.options.theme = currentTheme();
    },
    close: () => {
      isClosed = true;
      observer.disconnect();
      session.close();
      terminal.dispose();
      styles.dispose();
    },
  };
}

/**
 * The shell receives the Tab key. After Escape, Tab moves the focus out of the terminal, so that
 * users without a mouse can leave it.
 */
function allowKeyboardExit(terminal: Terminal): void {
  let wasEscapePressed = false;
  terminal.attachCustomKeyEventHandler((event) => {
    if (event.type !== 'keydown') return true;
    const leavesTerminal = wasEscapePressed && event.key === 'Tab';
    wasEscapePressed = event.key === 'Escape' || (wasEscapePressed && event.key === 'Shift');
    return !leavesTerminal;
  });
}

function currentTheme(): ITheme {
  const style = getComputedStyle(document.documentElement);
  const readColour = (name: string) => style.getPropertyValue(name).trim();
  return {
    background: readColour('--sunken'),
    foreground: readColour('--ink'),
    cursor: readColour('--accent'),
    cursorAccent: readColour('--sunken'),
    selectionBackground: readColour('--line-strong'),
    red: readColour('--bad'),
    green: readColour('--good'),
    yellow: readColour('--warn'),
    blue: readColour('--accent'),
    magenta: readColour('--kind-raft'),
    cyan: readColour('--kind-request'),
    brightBlack: readColour('--ink-3'),
  };
}
