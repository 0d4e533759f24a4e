import t from 'tap';
import { beginCommand, chaosMessage } from '../page/src/live/chaos/chaos-message.js';

t.test('a late response does not replace the confirmation of a later command', async (t) => {
  const confirmHealing = beginCommand();
  const confirmFault = beginCommand();
  confirmFault('Break the disk: done');
  confirmHealing('Healed f1');
  t.equal(chaosMessage.value, 'Break the disk: done');
});
