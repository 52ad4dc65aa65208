/** The rows of pg_ts_config and the other catalogs of text search, and the comments on their objects. */

import { dictionariesFor } from '../../sql/functions/postgres/text-search/configurations.ts'
import { configOf } from '../../sql/functions/postgres/text-search/find-config.ts'
import {
  DEFAULT_PARSER,
  searchObjects,
  TEMPLATES,
} from '../../sql/functions/postgres/text-search/search-objects.ts'
import { STOP_WORDS } from '../../sql/functions/postgres/text-search/stop-words.ts'
import { TOKEN_TYPES, tokenNumber } from '../../sql/functions/postgres/text-search/token-types.ts'
import { PG_CATALOG } from '../../sql/schema/namespace-names.ts'
import type { SystemRow } from '../system/system-row.ts'
import type { ObjectDescription } from './descriptions.ts'
import { type CatalogObjects, ROOT_OID } from './objects.ts'

export const TEXT_SEARCH_ROWS = {
  pg_ts_config: (objects) =>
    [...searchObjects.configuration, ...objects.searchConfigs()].map((config) => ({
      oid: config.oid,
      cfgname: config.name,
      cfgnamespace: objects.namespaceOid('kind' in config ? config.namespace : PG_CATALOG),
      cfgowner: ('kind' in config && config.access?.owner) || ROOT_OID,
      cfgparser: DEFAULT_PARSER.oid,
    })),
  pg_ts_config_map: (objects) =>
    [...searchObjects.configuration, ...objects.searchConfigs().map(configOf)].flatMap((config) =>
      TOKEN_TYPES.flatMap((type) =>
        dictionariesFor(config, type).map(({ oid }, at) => ({
          mapcfg: config.oid,
          maptokentype: tokenNumber(type),
          mapseqno: at + 1,
          mapdict: oid,
        })),
      ),
    ),
  pg_ts_dict: (objects) =>
    searchObjects.dictionary.map(({ oid, name, language }) => ({
      oid,
      dictname: name,
      dictnamespace: objects.namespaceOid(PG_CATALOG),
      dictowner: ROOT_OID,
      dicttemplate: language === null ? TEMPLATES.simple : TEMPLATES.snowball,
      dictinitoption:
        language && `language = '${language}'${language in STOP_WORDS ? `, stopwords = '${language}'` : ''}`,
    })),
  pg_ts_parser: (objects) => [
    { oid: DEFAULT_PARSER.oid, prsname: DEFAULT_PARSER.name, prsnamespace: objects.namespaceOid(PG_CATALOG) },
  ],
  pg_ts_template: (objects) =>
    searchObjects.template.map(({ oid, name }) => ({
      oid,
      tmplname: name,
      tmplnamespace: objects.namespaceOid(PG_CATALOG),
    })),
} satisfies Record<string, (objects: CatalogObjects) => SystemRow[]>

const SIMPLE_DICTIONARY = 'simple dictionary: just lower case and check for stopword'

function comment(catalog: ObjectDescription['catalog'], oid: number, text: string): ObjectDescription {
  return { catalog, oid, column: 0, text }
}

export const textSearchDescriptions: readonly ObjectDescription[] = [
  ...searchObjects.configuration.flatMap(({ oid, words: { oid: dictionary, language } }) => {
    const [ofConfig, ofDictionary] = language
      ? [`configuration for ${language} language`, `snowball stemmer for ${language} language`]
      : ['simple configuration', SIMPLE_DICTIONARY]
    return [comment('pg_ts_config', oid, ofConfig), comment('pg_ts_dict', dictionary, ofDictionary)]
  }),
  comment('pg_ts_parser', DEFAULT_PARSER.oid, 'default word parser'),
  comment('pg_ts_template', TEMPLATES.simple, SIMPLE_DICTIONARY),
  comment('pg_ts_template', TEMPLATES.snowball, 'snowball stemmer'),
]
