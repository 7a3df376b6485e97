import { expect, it } from 'vitest';
import { seededRandom } from '../../base/random.js';
import { statementsIn, type Statement } from './sql-file.js';

const samples: readonly Omit<Statement, 'line'>[] = [
  { text: String.raw`SELECT 'a;''b\', E'\';\\', "c;""d", a$b$, $1` },
  { text: 'DO $x$ BEGIN PERFORM $$;\n\\restrict $$; END $x$' },
  { text: "SELECT 1 -- it's;\n/* ; /* ' */ ; */ + 2" },
  { text: 'CREATE RULE r AS ON DELETE TO v DO (SELECT 1; SELECT CASE WHEN a THEN 1 END)' },
  { text: 'CREATE FUNCTION f() RETURNS int BEGIN ATOMIC SELECT CASE WHEN a THEN t.end END AS end; SELECT 2; END' },
  { text: 'BEGIN' },
  { text: 'END' },
  { text: 'COPY t (a) FROM stdin', data: "it's;\n-- $$\n\\N\n\\\\.\n" },
  { text: 'copy t from STDIN', data: '' },
  { text: String.raw`\connect "a;b"` },
];

it('finds the statements and their lines in any order', () => {
  const random = seededRandom(1, 'statements');
  const pick = <T>(all: readonly T[]): T => all[Math.floor(random() * all.length)]!;
  for (let round = 0; round < 200; round += 1) {
    let sql = '';
    const expected = Array.from({ length: 5 }, (): Statement => {
      sql += pick(['', ' ', ';\n', "-- don't;\n", '/* a;\n */']);
      const statement = { ...pick(samples), line: sql.split('\n').length };
      const { text, data } = statement;
      sql += text + (text.startsWith('\\') ? '\n' : data === undefined ? ';' : `;\n${data}\\.\n`);
      return statement;
    });
    expect(statementsIn(sql), sql).toEqual(expected);
  }
});

it('loses no text that has no end', () => {
  expect(statementsIn("SELECT 1;\nSELECT $$;'").map(({ text }) => text)).toEqual(['SELECT 1', "SELECT $$;'"]);
  expect(() => statementsIn('SELECT 1;\n/* SELECT 2;')).toThrow('the comment in line 2 is not terminated');
});

it.each(['\n', '\r\n'])('finds the end of COPY data with mixed line ends, if the last one is %j', (end) => {
  const statements = statementsIn(`-- a\nCOPY t FROM stdin;\r\n1\r\n2\n\\.${end}SELECT 3;`);
  expect(statements).toMatchObject([{ data: '1\n2\n' }, { text: 'SELECT 3', line: 6 }]);
});
