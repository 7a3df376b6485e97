/**
 * Generates the JSON Schema of the configuration file for `bench ci`. Editors use the schema to complete and check the
 * file.
 */
import type { OptionField } from '../contract/index.js';
import { canVary, configSections, fieldsOf, type ConfigSection, camelCase } from './config.js';
import { defaultOf } from './command-options.js';
import type { Option, TextField } from './options.js';

type Schema = Readonly<Record<string, unknown>>;

const titles: Readonly<Record<ConfigSection, string>> = {
  run: 'runs a benchmark: measures lock performance and checks correctness',
  conform: 'runs lockbench conform: tests the guarantees that a lock claims',
  compare: 'runs lockbench compare: checks a new lock (candidate) for regressions against the current one (baseline)',
};

export function configSchema(): Schema {
  return {
    $schema: 'https://json-schema.org/draft/2020-12/schema',
    $id: 'urn:lockbench:schema:config:1',
    title: 'lockbench configuration',
    description:
      'Steps of lockbench ci. They run in the order of this file, and have the same options as the command line.',
    type: 'object',
    additionalProperties: false,
    required: [],
    properties: {
      $schema: {
        type: 'string',
        description: 'path of this schema. Editors use it to check the file and to complete options',
      },
      ...Object.fromEntries(configSections.map((section) => [section, oneOrMore(section)])),
    },
    $defs: Object.fromEntries(configSections.map((section) => [section, sectionSchema(section)])),
  };
}

function oneOrMore(section: ConfigSection): Schema {
  const one = { $ref: `#/$defs/${section}` };
  return { description: titles[section], anyOf: [one, { type: 'array', minItems: 1, items: one }] };
}

function sectionSchema(section: ConfigSection): Schema {
  const fields = Object.entries(fieldsOf(section));
  const aliases = fields
    .filter(([name]) => name.includes('-'))
    .map(([name]) => [camelCase(name), { $ref: `#/$defs/${section}/properties/${name}` }] as const);
  return {
    type: 'object',
    additionalProperties: false,
    required: section === 'compare' ? ['candidate'] : [],
    ...(section === 'compare'
      ? { anyOf: ['baseline', 'against'].map((name) => ({ properties: { [name]: true }, required: [name] })) }
      : {}),
    properties: {
      name: { type: 'string', pattern: '\\S', description: 'name of this step in the output' },
      ...Object.fromEntries(fields.map(([name, field]) => [name, optionSchema(section, field)])),
      ...Object.fromEntries(aliases),
    },
  };
}

function optionSchema(section: ConfigSection, field: Option): Schema {
  const description = descriptionOf(field);
  const { otherTexts: pattern } = field;
  const value =
    pattern === undefined ? valueSchema(field) : { anyOf: [valueSchema(field), { type: 'string', pattern }] };
  if (field.kind !== 'texts' && !canVary(section, field)) return { description, ...value };
  return { description, anyOf: [value, { type: 'array', minItems: 1, items: value }] };
}

function valueSchema(field: OptionField | TextField): Schema {
  switch (field.kind) {
    case 'integer':
      return { type: 'integer', minimum: field.min, maximum: field.max };
    case 'number':
      return { type: 'number', minimum: field.min, maximum: field.max };
    case 'boolean':
      return { type: 'boolean' };
    case 'duration':
      return {
        anyOf: [
          { type: 'string', pattern: '^\\d+(\\.\\d+)?(us|ms|s|m|min|h)?$' },
          { type: 'number', minimum: field.minMs, maximum: field.maxMs },
        ],
      };
    case 'choice':
      return field.integers === undefined ? { enum: field.choices } : { type: ['string', 'integer'] };
    case 'text':
    case 'texts':
      return { type: ['string', 'number'], pattern: '\\S' };
  }
}

function descriptionOf(field: Option): string {
  const usual = defaultOf(field);
  return [
    field.help,
    ...(field.kind === 'duration'
      ? ['Examples: 500us, 20ms, 10s, 2m. A number without a unit is in milliseconds']
      : []),
    ...(usual === '' ? [] : [`Default: ${usual}`]),
  ].join('. ');
}
