import { expect, it } from 'vitest';
import { hasAtAfterHost } from './address-text.js';

it.each([
  ['postgres://u:Pa@rt#x@host/db', true],
  ['postgres://u:12/34@host/db', true],
  ['u:12?34@host', true],
  ['postgres://u:p@ss@host/db', false],
  ['postgres://host/d%40b', false],
  ['user@host:5432', false],
])('%s: %s', (address, expected) => expect(hasAtAfterHost(address)).toBe(expected));
