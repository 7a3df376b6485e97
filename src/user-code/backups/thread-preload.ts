/** Runs first in each thread that the user's code starts, so that its changes of files get backups, too. */
import { guardBackgroundWork } from '../guard/background-work.js';

guardBackgroundWork();
