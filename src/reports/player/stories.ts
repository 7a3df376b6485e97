/// <reference lib="dom" />
/** Turns the event lists of an HTML report into animations. Without JavaScript, they stay plain lists. */
import type { Scene } from '../../contract/index.js';
import { ScenePlayer } from './player.js';

for (const root of document.querySelectorAll<HTMLElement>('.player')) {
  const scene = JSON.parse(root.dataset['scene']!) as Scene;
  // Starts at the last frame, because it shows the outcome and is the one that gets printed.
  new ScenePlayer(root).show(scene, scene.steps.length);
}
