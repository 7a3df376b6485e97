/** The blocks of a report that explain a finding: the diagnostic, and its labelled lines and trace. */
import type { Diagram, Scene } from '../../contract/index.js';

export interface AnyBlock {
  /**
   * True hides this section in the short report. Default: false
   * In the HTML report, a `Facts` section is expanded only if this field is set to false.
   */
  readonly isDetail?: boolean;
}

export interface LabelledLine {
  /** Neighbouring lines with the same label share it. Can be empty. */
  readonly label: string;
  readonly text?: string;
  /** A command or path to copy. It follows the text, and is never wrapped. */
  readonly code?: string;
  /** Printed above this line. Neighbouring lines with the same heading share it. */
  readonly heading?: string;
}

export interface LabelledLines extends AnyBlock {
  readonly kind: 'lines';
  readonly title?: string;
  /** True if the HTML report shows it above the charts. Default: false */
  readonly isLeading?: boolean;
  readonly lines: readonly LabelledLine[];
}

/** The events of a lock's test case, in time order. */
export interface Trace extends AnyBlock {
  readonly kind: 'trace';
  readonly title: string;
  /** `place` is the line of the user's code, or empty if unknown. A shortened excerpt keeps the decisive events. */
  readonly events: readonly {
    readonly time: string;
    readonly text: string;
    readonly place: string;
    readonly isDecisive?: boolean;
  }[];
  /** True for the excerpt that a report shows above its tables. The short report shortens it. Default: false */
  readonly isLeading?: boolean;
  /** An animation of the events, for the HTML report. */
  readonly scene?: Scene;
}

/** The trace of an application test, with one column for each call. */
export interface Lanes extends AnyBlock {
  readonly kind: 'lanes';
  readonly title: string;
  readonly heads: readonly string[];
  readonly lines: readonly {
    readonly lane: number;
    readonly text: string;
    /** The line of the user's code. Empty if unknown. */
    readonly place: string;
    readonly isTrouble: boolean;
  }[];
}

export type EvidenceItem = string | DiagramItem;

export interface DiagramItem {
  readonly diagram: Diagram;
  /** Explains the last event of the diagram. */
  readonly caption: string | null;
  /** True if the diagram shows how the data was protected. Default: false */
  readonly isGood?: boolean;
}

/** What one check saw in one run. */
export interface EvidencePart {
  /** The name of the run's lock. */
  readonly lock: string;
  readonly heading: string;
  readonly items: readonly EvidenceItem[];
}

/** What the checks of a benchmark recorded about a violation. It takes the place of a trace. */
export interface RecordedEvidence extends AnyBlock {
  readonly kind: 'evidence';
  readonly title: string;
  readonly parts: readonly EvidencePart[];
}

/** One bug, violation or warning. It holds no source code, so that no report format can leak any. */
export interface Diagnostic extends AnyBlock {
  readonly kind: 'diagnostic';
  readonly level: 'violation' | 'warning';
  /** The words before the name, such as "bug" or "new bug". */
  readonly label: string;
  /** The name that `--accept` takes, and the affected lock or calls, such as "[race] in pay". */
  readonly name: string;
  /** The affected lock or calls. Empty or missing if the report has only one subject. */
  readonly subject?: string;
  /** The codes under which other formats list this warning. Missing for a bug, and for what the user has accepted. */
  readonly warningCodes?: readonly string[];
  readonly summary: string;
  /** The source location to print, such as "src/lock.mjs:11". */
  readonly place?: string | undefined;
  /** The line for the code frame. `file` is relative to the working directory. */
  readonly source?: { readonly file: string; readonly line: number } | undefined;
  /** The lines above the trace, such as Cause, Trigger and Fix. */
  readonly explanation: readonly LabelledLine[];
  readonly trace?: Trace | Lanes | RecordedEvidence | undefined;
  /** The lines below the trace, such as Replay and Docs. */
  readonly actions: readonly LabelledLine[];
}

/** Splits lines at each change of heading, and blanks a label that repeats the one above it. */
export function lineGroups(lines: readonly LabelledLine[]): { heading: string | undefined; lines: LabelledLine[] }[] {
  const groups: ReturnType<typeof lineGroups> = [];
  for (const [at, line] of lines.entries()) {
    const group = groups.at(-1);
    if (group === undefined || group.heading !== line.heading) groups.push({ heading: line.heading, lines: [line] });
    else group.lines.push(line.label === lines[at - 1].label ? { ...line, label: '' } : line);
  }
  return groups;
}
