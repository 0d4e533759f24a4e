// Takes the dashboard screenshots for the docs. The implementation is in pictures/screenshots.mjs.
import './pictures/screenshots.mjs';
