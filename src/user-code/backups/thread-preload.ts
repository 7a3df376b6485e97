/** Runs first in each thread that the user's code starts, so that it cannot change the user's files either. */
import { guardFilesInThreads } from '../guard/background-work.js';

guardFilesInThreads(false);
