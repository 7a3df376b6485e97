/** The percentiles at which a latency chart has points. A percentile is given in nines: 1 is 90 %, and 2 is 99 %. */

export const pointsPerNine = 20;
/** A percentile needs this many samples above it. */
const fewestAbove = 10;

export function curveNines(samples: number): readonly number[] {
  const last = Math.floor(pointsPerNine * Math.log10(samples / fewestAbove));
  return Array.from({ length: Math.max(0, last + 1) }, (_, at) => at / pointsPerNine);
}
