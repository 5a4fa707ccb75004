// Finds the template line that has printed a line of Helm's output, without running Helm again.
// Both texts are read as outlines: trees of lines, in which indentation gives each line its parent.
//
//   template                              output
//   spec:                                 spec:
//     ports:                                ports:
//       - port: {{ .Values.port }}            - port: 80
//     {{- toYaml .Values.x | nindent 2 }}   type: NodePort
//
// To trace `port: 80`, the search matches its ancestors in turn: `spec:`, `ports:`, the list item,
// and then the line itself. A template line is compared only up to its first action. No template
// line matches `type: NodePort`, so that line is attributed to the `toYaml`. This file calls such
// an action, which prints whole lines, an insertion.
//
// The search evaluates no condition, so it may choose the wrong one of two similar `if` branches.
import { maxBy } from '../../../runtime/collections/collections.ts';
import { insertedIndentOf } from './marked-chart.ts';
import {
  indentOf,
  listIncludedNames,
  textOf,
  type TemplateLine,
  type TemplateText,
} from './template-text.ts';

/** A document, a list item, a key with its value, or an insertion. */
interface OutlineNode<Line> {
  /**
   * The text of the line: `---` for a document, and `-` for a list item. In a template, `actionMask`
   * stands for each action.
   */
  readonly text: string;
  readonly indent: number;
  readonly line: Line;
  readonly children: OutlineNode<Line>[];
}

type TemplateNode = OutlineNode<TemplateLine>;
/** The `line` of an output node is an index into the lines of the output. */
type OutputNode = OutlineNode<number>;

export interface PrintingLine {
  readonly line: TemplateLine;
  /** Whether an action such as `toYaml` has printed the key too, and not only its value. */
  readonly isInserted: boolean;
}

/** The character that replaces actions in `TemplateText.literals`. */
const actionMask = '\0';
/** A document is the parent even of the keys in column 0. */
const documentIndent = -1;
/**
 * YAML allows a list's dash in the same column as the list's key. The added half column makes the
 * item a child of that key, while the keys after the dash are still children of the item.
 */
const itemIndentAt = (column: number): number => column + 0.5;

/** Returns the lines of a helper (a named template, from `define`), or none if it is unknown. */
type HelperFinder = (name: string) => readonly TemplateLine[];

/** Limits how many times `include` is followed, because helpers may be recursive. */
const maxIncludes = 200;
/** Deeper levels rarely help to choose between two lines, and comparing them takes time. */
const maxComparedDepth = 6;

/**
 * Matches an action that prints: `{{ .a }}`, but not `{{ if .a }}`, `{{ $a := 1 }}` or a comment.
 */
const printingAction = /\{\{(?!-?\s*(?:(?:if|else|end|with|range|define)\b|\/\*|\$\w* *:?=))/;

export class TemplateOutline {
  readonly #documents: readonly TemplateNode[];

  constructor(template: TemplateText, findHelper: HelperFinder) {
    this.#documents = outlineTemplate(template, findHelper);
  }

  /**
   * @param output The lines of one document of the output.
   * @param index The index of the line to look for.
   */
  find(output: readonly string[], index: number): PrintingLine | undefined {
    const outline = new OutlineBuilder(0);
    for (const [lineIndex, text] of output.entries()) outline.add(text, lineIndex);
    // If the output starts with `---`, the outline has an empty document before the real one.
    return traceLine(index, outline.documents.slice(-1), this.#documents);
  }
}

/** Returns the documents of a template, with the lines of each helper in place of its `include`. */
function outlineTemplate(template: TemplateText, findHelper: HelperFinder): TemplateNode[] {
  const outline = new OutlineBuilder(template.at(1));
  let includeCount = 0;

  /** @param outerIndent The indentation that the callers of a helper add, as with `nindent`. */
  function addLine(line: TemplateLine, outerIndent: number): void {
    const masked = (line.template.literals[line.line - 1] ?? '').replaceAll(/\0+/g, actionMask);
    const insertedIndent = insertedIndentOf(line);
    if (hasOnlyActions(line)) {
      addAction(line, outerIndent + (insertedIndent ?? indentOf(masked)));
      return;
    }
    outline.add(' '.repeat(outerIndent) + masked, line);
    // `labels: {{ toYaml . | nindent 4 }}` has a key of its own, and also inserts lines.
    if (insertedIndent !== undefined) addAction(line, outerIndent + insertedIndent);
  }

  function addAction(line: TemplateLine, indent: number): void {
    if (!printingAction.test(textOf(line))) return;
    const helperLines = followInclude(line);
    // The action is an insertion unless it includes a helper with literal text. For a helper that
    // only calls `toYaml`, the calling line is the more useful one to report.
    if (helperLines.every(hasOnlyActions)) outline.addInsertion(indent, line);
    else for (const each of helperLines) addLine(each, indent);
  }

  function followInclude(line: TemplateLine): readonly TemplateLine[] {
    const [name] = listIncludedNames(textOf(line));
    if (name === undefined || includeCount >= maxIncludes) return [];
    includeCount++;
    return findHelper(name);
  }

  for (const index of template.lines.keys()) addLine(template.at(index + 1), 0);
  return outline.documents;
}

const hasOnlyActions = ({ template, line }: TemplateLine): boolean => template.hasOnlyActions(line);

/**
 * Descends both outlines, one level in each call, to the output line at `index`.
 * @param parent The template node that has matched on the level above.
 */
function traceLine(
  index: number,
  outputNodes: readonly OutputNode[],
  templateNodes: readonly TemplateNode[],
  parent?: TemplateNode,
): PrintingLine | undefined {
  // The last of `siblings` is the wanted line itself, or one of its ancestors.
  const siblings = outputNodes.filter(({ line }) => line <= index);
  const lineOrAncestor = siblings.at(-1);
  // If all nodes start below the wanted line, their parent is the wanted line.
  if (lineOrAncestor === undefined) return parent && { line: parent.line, isInserted: false };
  const match = matchLast(siblings, templateNodes);
  // A child that the template lacks is attributed to an action on the parent's line.
  if (match === undefined) return parent && { line: parent.line, isInserted: true };
  if (isInsertion(match)) return { line: match.line, isInserted: true };
  return traceLine(index, lineOrAncestor.children, match.children, match);
}

const isInsertion = ({ text }: OutlineNode<unknown>): boolean => text === actionMask;

/**
 * Returns the template node that has printed the last of `siblings`. The siblings are matched in
 * order, and each search starts after the previous match. Otherwise a repeated key or item would be
 * traced to the line of its first occurrence.
 */
function matchLast(
  siblings: readonly OutputNode[],
  nodes: readonly TemplateNode[],
): TemplateNode | undefined {
  let match: TemplateNode | undefined;
  let unusedNodes = nodes;
  for (const sibling of siblings) {
    // The used nodes are tried last. They can print again if they are in a `range`.
    match =
      findMostSimilar(sibling, unusedNodes) ??
      unusedNodes.find(isInsertion) ??
      findMostSimilar(sibling, nodes) ??
      nodes.findLast(isInsertion);
    // An insertion is not used up, because it can print any number of siblings.
    if (match !== undefined && !isInsertion(match))
      unusedNodes = nodes.slice(nodes.indexOf(match) + 1);
  }
  return match;
}

function findMostSimilar(
  output: OutputNode,
  nodes: readonly TemplateNode[],
): TemplateNode | undefined {
  const fitting = nodes.filter((it) => canPrint(it, output));
  return fitting.length > 1 ? maxBy(fitting, (it) => similarityOf(it, output, 0)) : fitting[0];
}

/** Counts the characters of literal text that a node and its descendants share with the output. */
function similarityOf(node: TemplateNode, output: OutputNode, depth: number): number {
  let total = node.text.length;
  if (depth >= maxComparedDepth) return total;
  for (const child of output.children)
    total += node.children
      .filter((it) => canPrint(it, child))
      .reduce((best, it) => Math.max(best, similarityOf(it, child, depth + 1)), 0);
  return total;
}

/** Whether the literal text of a template node fits a node of the output. */
function canPrint(node: TemplateNode, output: OutputNode): boolean {
  if (isInsertion(node)) return false;
  // All list items have the text `-`, so an item is recognized by its first line, such as
  // `name: web`. A template item that starts with an insertion can print any first line.
  const [firstChild] = output.children;
  if (node.text === '-' && output.text === '-' && firstChild !== undefined)
    return node.children.some(
      (child, index) => canPrint(child, firstChild) || (index === 0 && isInsertion(child)),
    );
  const firstAction = node.text.indexOf(actionMask);
  if (firstAction < 0) return output.text === node.text;
  // Only the text before the first action is certain, because the rest may be inside an `if`.
  return output.text.startsWith(node.text.slice(0, firstAction).trimEnd());
}

/** Builds the outline of a template or of the output from its lines, which are added in order. */
class OutlineBuilder<Line> {
  readonly documents: OutlineNode<Line>[] = [];
  /** The last node, preceded by its ancestors. Only these nodes can get further children. */
  #open: OutlineNode<Line>[] = [];

  constructor(firstLine: Line) {
    this.add('---', firstLine);
  }

  /** Adds the nodes of a line. `- name: web` has two: the item, and the key as its child. */
  add(text: string, line: Line): void {
    const isCommentOrBlank = /^\s*(?:#|$)/.test(text);
    if (isCommentOrBlank) return;
    if (text.startsWith('---')) {
      this.#addNode('---', documentIndent, line);
      return;
    }
    const indent = indentOf(text);
    const dash = /^ *-(?: +|$)/.exec(text)?.[0];
    if (dash !== undefined) this.#addNode('-', itemIndentAt(indent), line);
    const start = dash?.length ?? indent;
    if (start < text.length) this.#addNode(text.slice(start).trimEnd(), start, line);
  }

  /**
   * Adds an action that prints whole lines. The lines are taken for list items in two cases:
   * `indent` is the column of an empty key right above, such as `env:`, or of the current list's
   * dashes.
   */
  addInsertion(indent: number, line: Line): void {
    const last = this.#open.at(-1);
    const followsEmptyKey = last?.indent === indent && last.text.endsWith(':');
    const followsItem = this.#open.some((it) => it.indent === itemIndentAt(indent));
    this.#addNode(actionMask, followsEmptyKey || followsItem ? itemIndentAt(indent) : indent, line);
  }

  #addNode(text: string, indent: number, line: Line): void {
    const node = { text, indent, line, children: [] };
    this.#open = this.#open.filter((it) => it.indent < indent && !isInsertion(it));
    (this.#open.at(-1)?.children ?? this.documents).push(node);
    this.#open.push(node);
  }
}
