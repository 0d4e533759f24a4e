// The documented command for pictures/screenshots.mjs.
import './pictures/screenshots.mjs';
