import { type ComponentClients, createComponentClients, relay } from '@kubelab/dashboard';
import type { OpenStream, Reply, ShellEvent } from '@kubelab/dashboard/tab';
import { wireAddressesOf } from '@kubelab/sim/control-plane';
import { chaosHost } from '../cluster/components.js';
import type { CommandIo, Shell, ShellContext } from '../contract.js';
import { controlKeys, Tty } from '../pods/system/tty.js';
import type { Input } from './inputs.js';
import { type Replier, replyJson, replyToWrite } from './replies.js';
import { isSecretWrite } from './secret-inputs.js';

/** Replies of a stream that are kept for a dashboard that attaches later. Further replies are dropped. */
const retainedRepliesMax = 2_000;

interface Stream {
  /** The request that opened the stream. */
  readonly request: OpenStream;
  readonly replies: Reply[];
  /** Sends a reply to the dashboard. Undefined after a replay or a reload, until the dashboard attaches. */
  reader: Replier | undefined;
}

/**
 * Executes the user's actions (shell commands, file edits and dashboard requests) inside the simulation. Each
 * action is an `Input`, whose ID is its position in the run's input log. `input.of` is the ID of the earlier
 * command or stream that the input refers to.
 */
export class SimulatedUser {
  readonly #context: ShellContext;
  readonly #shell: Shell;
  readonly #emitEvent: (event: ShellEvent) => void;
  readonly #clients: ComponentClients;
  readonly #cancelHandlers = new Map<number, () => void>();
  readonly #editResolvers = new Map<number, (text: string | undefined) => void>();
  readonly #ttys = new Map<number, Tty>();
  readonly #streams = new Map<number, Stream>();
  readonly #secretWriters = new Set<number>();

  constructor(context: ShellContext, shell: Shell, emitEvent: (event: ShellEvent) => void) {
    this.#context = context;
    this.#shell = shell;
    this.#emitEvent = emitEvent;
    this.#clients = createComponentClients(context.wire, context.tls, wireAddressesOf([chaosHost]));
  }

  async perform(
    id: number,
    input: Exclude<Input, { type: 'drop' }>,
    reader: Replier | undefined,
  ): Promise<void> {
    const reply: Replier = (part) => reader?.(part);
    switch (input.type) {
      case 'command':
        return this.#runCommand(id, input.line);
      case 'edited':
        return this.#finishEdit(input.of, input.text ?? undefined);
      case 'typed': {
        const echo = input.text.replace(controlKeys.endOfInput, '\n');
        this.#emitEvent({ id: input.of, type: 'output', stream: 'stdout', text: echo });
        return this.#ttys.get(input.of)?.write(input.text);
      }
      case 'file':
        if (input.text === null) this.#context.files.delete(input.name);
        else this.#context.files.set(input.name, input.text);
        return;
      case 'request':
        return replyToWrite(reply, this.#context.api, input);
      case 'call':
        return replyJson(reply, async () => ({
          answer: await this.#clients.call(input.component, input.method, input.head),
        }));
      case 'stream':
        return this.#openStream(id, input, reader);
      case 'cancel':
        this.#cancelHandlers.get(input.of)?.();
        return this.#finishEdit(input.of, undefined);
    }
  }

  isRunning(id: number): boolean {
    return this.#cancelHandlers.has(id);
  }

  /** Whether this command has tried to write a Secret. */
  hasWrittenSecret(id: number): boolean {
    return this.#secretWriters.has(id);
  }

  unattachedStreams(): OpenStream[] {
    return [...this.#streams.values()].flatMap(({ request, reader }) =>
      reader === undefined ? [request] : [],
    );
  }

  /** Called when the dashboard reloads. The streams stay open, so that the dashboard can attach again. */
  detach(): void {
    for (const stream of this.#streams.values()) stream.reader = undefined;
  }

  /** Gives the dashboard a stream that a replay has opened. Returns undefined if there is none. */
  attach({ component, method, head }: OpenStream, reader: Replier): number | undefined {
    const requestJson = JSON.stringify({ component, method, head });
    for (const [id, stream] of this.#streams) {
      if (stream.reader !== undefined || JSON.stringify(stream.request) !== requestJson) continue;
      stream.reader = reader;
      for (const reply of stream.replies) reader(reply);
      return id;
    }
    return undefined;
  }

  async #runCommand(id: number, line: string): Promise<void> {
    const interruptController = new AbortController();
    const stdin = new Tty({
      setReading: (isReading) => this.#emitEvent({ id, type: 'reading', isReading }),
      clear: () => this.#emitEvent({ id, type: 'clear' }),
    });
    stdin.onInterrupt(() => interruptController.abort());
    this.#ttys.set(id, stdin);
    this.#cancelHandlers.set(id, () => stdin.write(controlKeys.interrupt));
    const createWriter = (stream: 'stdout' | 'stderr') => (text: string) =>
      this.#emitEvent({ id, type: 'output', stream, text });
    const edit = (name: string, text: string) =>
      new Promise<string | undefined>((resolve) => {
        this.#editResolvers.set(id, resolve);
        this.#emitEvent({ id, type: 'edit', name, text });
      });
    this.#emitEvent({ id, type: 'command', line });
    const io: CommandIo = {
      stdin,
      stdout: createWriter('stdout'),
      stderr: createWriter('stderr'),
      signal: interruptController.signal,
      edit,
      onApiRequest: (request) => {
        if (isSecretWrite(request)) this.#secretWriters.add(id);
      },
    };
    const code = await this.#shell.run(line, io).catch((error: unknown) => {
      io.stderr(`${String(error)}\n`);
      return 1;
    });
    this.#cancelHandlers.delete(id);
    this.#ttys.delete(id);
    this.#emitEvent({ id, type: 'exit', code });
  }

  #finishEdit(id: number, text: string | undefined): void {
    this.#editResolvers.get(id)?.(text);
    if (this.#editResolvers.delete(id)) this.#emitEvent({ id, type: 'edited' });
  }

  #openStream(id: number, { component, method, head }: OpenStream, reader: Replier | undefined): void {
    const stream: Stream = { request: { component, method, head }, replies: [], reader };
    const socket = relay(this.#clients, component, method);
    this.#streams.set(id, stream);
    this.#cancelHandlers.set(id, () => socket.onClose());
    const send = (text: string) => {
      stream.reader?.({ type: 'data', text });
      if (stream.replies.length < retainedRepliesMax) stream.replies.push({ type: 'data', text });
      return true;
    };
    socket.onOpen(send, () => {
      this.#streams.delete(id);
      this.#cancelHandlers.delete(id);
      stream.reader?.({ type: 'end' });
    });
    socket.onMessage(head);
  }
}
