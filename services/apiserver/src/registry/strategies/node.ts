import type { Strategy } from '../strategy.js';

export const nodeStrategy: Strategy = { keepsStatus: true };
