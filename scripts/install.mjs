// Installs the npm packages needed to build a cluster. Does nothing if they are already installed, as in the
// Docker base image.
import { install } from './prepare.mjs';

install({ development: false });
