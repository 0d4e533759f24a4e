// The documented command for pictures/animation.mjs.
import './pictures/animation.mjs';
