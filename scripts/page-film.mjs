// Records the README animation. The implementation is in pictures/animation.mjs.
import './pictures/animation.mjs';
