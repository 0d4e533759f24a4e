import { requireOperator } from '@kubelab/component';
import { type ImageFile, type ImageManager, isUserFixableImageError } from '@kubelab/registry';
import { type Message, noBytes, WireError, type WireService, type WireStream } from '@kubelab/wire';
import { propertiesOf } from '@kubelab/world/helpers';

/**
 * Serves `kubelab image` when the CLI cannot access the image store directly, as with a Docker volume.
 * Callers need an operator certificate. Problems that the user can fix are `failedPrecondition`.
 * - `images.list` {} -> ImageListing
 * - `images.pull` { name, credentials?, pin? } -> { names }
 * - `images.remove` { names } -> { names }
 * - `images.load` { path, isFolder, name? } is a stream. The kubelet requests each file with { read:
 *   RELATIVE_PATH }. The caller sends the content as payloads and then { end: true }, or { absent: true }.
 *   The kubelet's last message is { names }.
 */
export function createImageService(images: ImageManager): WireService {
  return {
    authorize: requireOperator,
    unary: {
      'images.list': () => respond(() => images.list()),
      'images.pull': ({ head }) => {
        const { name, credentials, pin } = propertiesOf(head);
        const { username, password } = propertiesOf(credentials);
        const login = credentials
          ? { username: requireString(username), password: requireString(password) }
          : undefined;
        return respond(async () => ({
          names: [await images.pull(requireString(name), login, { pin: pin === true })],
        }));
      },
      'images.remove': ({ head }) =>
        respond(async () => ({
          names: await images.remove([propertiesOf(head).names].flat().map(requireString)),
        })),
    },
    stream: {
      'images.load': async (stream, { head }) => {
        const { path, isFolder, name } = propertiesOf(head);
        const file = {
          path: requireString(path),
          isFolder: isFolder === true,
          read: createRemoteFileReader(stream),
        };
        const imageName = typeof name === 'string' ? name : undefined;
        stream.send(await respond(async () => ({ names: await images.load(file, imageName) })));
      },
    },
  };
}

function requireString(value: unknown): string {
  if (typeof value === 'string') return value;
  throw new WireError('invalidArgument', `expected a string, not ${typeof value}`);
}

async function respond(operation: () => Promise<object>): Promise<Message> {
  try {
    return { head: await operation(), payload: noBytes };
  } catch (error) {
    throw isUserFixableImageError(error) ? new WireError('failedPrecondition', error.message) : error;
  }
}

function createRemoteFileReader(stream: WireStream): ImageFile['read'] {
  const messages = stream[Symbol.asyncIterator]();
  return async function* read(relativePath) {
    stream.send({ head: { read: relativePath }, payload: noBytes });
    for (;;) {
      const nextMessage = await messages.next();
      if (nextMessage.done === true)
        throw new WireError(
          'canceled',
          'the image upload stopped before the end of the file; load the image again',
        );
      const { end, absent } = propertiesOf(nextMessage.value.head);
      if (absent === true)
        throw Object.assign(new Error(`there is no file ${relativePath}`), { code: 'ENOENT' });
      if (end === true) return;
      yield nextMessage.value.payload;
    }
  };
}
