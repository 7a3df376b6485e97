/// <reference lib="dom" />
/** Turns the stories of a report into players. Without scripts, the page shows them as lists. */
import type { Scene } from '../../contract/index.js';
import { ScenePlayer } from './player.js';

for (const root of document.querySelectorAll<HTMLElement>('.player')) {
  const scene = JSON.parse(root.dataset['scene']!) as Scene;
  // Many readers want to see the end first, and a printed page shows nothing else.
  new ScenePlayer(root).show(scene, scene.steps.length);
}
