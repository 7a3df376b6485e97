/**
 * Compares this Node with the version in package.json. This file and those that import it (bin.mjs, index.cjs and
 * setup.mjs) must use no new syntax, because an old Node would fail on that before it prints the message.
 */
const oldest = Number(require('../package.json').engines.node.replace('>=', ''));
const { node } = process.versions;

/** Says why lockbench cannot run on this Node. Null if it can. */
exports.nodeProblem =
  Number(node.split('.')[0]) < oldest
    ? `This is Node ${node}, but lockbench needs Node ${oldest} or newer, which you can get from https://nodejs.org/`
    : null;
