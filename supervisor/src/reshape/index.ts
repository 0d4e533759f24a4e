export { givenLabelsPatch } from './given-labels.js';
export { addableWords, optionalKinds, type Scaling, scalableKinds, scalingOf } from './kinds.js';
export { connectMembers, type StoreMembers } from './members.js';
export { type Reshaper, startReshaper } from './reshaper.js';
export {
  begin,
  finish,
  namesIn,
  numbersIn,
  resized,
  type Shaped,
  withKind,
  withNumbers,
  withOwn,
  withoutKinds,
  withPhase,
  withRunningStore,
} from './shape.js';
