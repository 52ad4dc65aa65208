/**
 * The names of the IANA time zone database, because the runtime lists neither aliases nor abbreviations. Each group
 * starts with the abbreviations of its standard and daylight-saving time; the first has none, and shows its offsets.
 * A word that ends in a slash is the prefix of the names after it.
 */

export const ZONE_NAMES = `
  : Iran Kwajalein NZ-CHAT Singapore Turkey Africa/ Casablanca El_Aaiun America/ Araguaina Asuncion Bahia Belem
  Boa_Vista Bogota Buenos_Aires Campo_Grande Caracas Catamarca Cayenne Cordoba Coyhaique Cuiaba Eirunepe Fortaleza
  Godthab Guayaquil Guyana Jujuy La_Paz Lima Maceio Manaus Mendoza Miquelon Montevideo Noronha Nuuk Paramaribo
  Porto_Acre Porto_Velho Punta_Arenas Recife Rio_Branco Rosario Santarem Santiago Sao_Paulo Scoresbysund
  America/Argentina/ Buenos_Aires Catamarca ComodRivadavia Cordoba Jujuy La_Rioja Mendoza Rio_Gallegos Salta
  San_Juan San_Luis Tucuman Ushuaia Antarctica/ Casey Davis DumontDUrville Mawson Palmer Rothera Syowa Troll Vostok
  Asia/ Aden Almaty Amman Anadyr Aqtau Aqtobe Ashgabat Ashkhabad Atyrau Baghdad Bahrain Baku Bangkok Barnaul Bishkek
  Brunei Chita Choibalsan Colombo Dacca Damascus Dhaka Dili Dubai Dushanbe Ho_Chi_Minh Hovd Irkutsk Istanbul Kabul
  Kamchatka Kashgar Kathmandu Katmandu Khandyga Krasnoyarsk Kuala_Lumpur Kuching Kuwait Magadan Muscat Novokuznetsk
  Novosibirsk Omsk Oral Phnom_Penh Qatar Qostanay Qyzylorda Rangoon Riyadh Saigon Sakhalin Samarkand Singapore
  Srednekolymsk Tashkent Tbilisi Tehran Thimbu Thimphu Tomsk Ulaanbaatar Ulan_Bator Urumqi Ust-Nera Vientiane
  Vladivostok Yakutsk Yangon Yekaterinburg Yerevan Atlantic/ Azores Cape_Verde South_Georgia Stanley Australia/
  Eucla LHI Lord_Howe Brazil/ Acre DeNoronha East West Chile/ Continental EasterIsland Etc/ GMT+1 GMT+10 GMT+11
  GMT+12 GMT+2 GMT+3 GMT+4 GMT+5 GMT+6 GMT+7 GMT+8 GMT+9 GMT-1 GMT-10 GMT-11 GMT-12 GMT-13 GMT-14 GMT-2 GMT-3 GMT-4
  GMT-5 GMT-6 GMT-7 GMT-8 GMT-9 Europe/ Astrakhan Istanbul Minsk Samara Saratov Ulyanovsk Indian/ Chagos Christmas
  Cocos Kerguelen Mahe Maldives Mauritius Reunion Pacific/ Apia Bougainville Chatham Chuuk Easter Efate Enderbury
  Fakaofo Fiji Funafuti Galapagos Gambier Guadalcanal Kanton Kiritimati Kosrae Kwajalein Majuro Marquesas Nauru Niue
  Norfolk Noumea Palau Pitcairn Pohnpei Ponape Port_Moresby Rarotonga Tahiti Tarawa Tongatapu Truk Wake Wallis Yap;
  ACST: Australia/ Darwin North;
  ACST ACDT: Australia/ Adelaide Broken_Hill South Yancowinna;
  AEST: Australia/ Brisbane Lindeman Queensland;
  AEST AEDT: Antarctica/ Macquarie Australia/ ACT Canberra Currie Hobart Melbourne NSW Sydney Tasmania Victoria;
  AKST AKDT: America/ Anchorage Juneau Metlakatla Nome Sitka Yakutat US/ Alaska;
  AST: America/ Anguilla Antigua Aruba Barbados Blanc-Sablon Curacao Dominica Grenada Guadeloupe Kralendijk
  Lower_Princes Marigot Martinique Montserrat Port_of_Spain Puerto_Rico Santo_Domingo St_Barthelemy St_Kitts
  St_Lucia St_Thomas St_Vincent Tortola Virgin;
  AST ADT: America/ Glace_Bay Goose_Bay Halifax Moncton Thule Atlantic/ Bermuda Canada/ Atlantic;
  AWST: Australia/ Perth West;
  CAT: Africa/ Blantyre Bujumbura Gaborone Harare Juba Khartoum Kigali Lubumbashi Lusaka Maputo Windhoek;
  CET: Africa/ Algiers Tunis;
  CET CEST: CET Poland Africa/ Ceuta Arctic/ Longyearbyen Atlantic/ Jan_Mayen Europe/ Amsterdam Andorra Belgrade
  Berlin Bratislava Brussels Budapest Busingen Copenhagen Gibraltar Ljubljana Luxembourg Madrid Malta Monaco Oslo
  Paris Podgorica Prague Rome San_Marino Sarajevo Skopje Stockholm Tirane Vaduz Vatican Vienna Warsaw Zagreb Zurich;
  CST: PRC ROC America/ Bahia_Banderas Belize Chihuahua Costa_Rica El_Salvador Guatemala Managua Merida Mexico_City
  Monterrey Regina Swift_Current Tegucigalpa Asia/ Chongqing Chungking Harbin Macao Macau Shanghai Taipei Canada/
  Saskatchewan Mexico/ General;
  CST CDT: CST6CDT Cuba America/ Chicago Havana Knox_IN Matamoros Menominee Ojinaga Rainy_River Rankin_Inlet
  Resolute Winnipeg America/Indiana/ Knox Tell_City America/North_Dakota/ Beulah Center New_Salem Canada/ Central
  US/ Central Indiana-Starke;
  ChST: Pacific/ Guam Saipan;
  EAT: Africa/ Addis_Ababa Asmara Asmera Dar_es_Salaam Djibouti Kampala Mogadishu Nairobi Indian/ Antananarivo
  Comoro Mayotte;
  EET: Libya Africa/ Tripoli Europe/ Kaliningrad;
  EET EEST: EET Egypt Africa/ Cairo Asia/ Beirut Famagusta Gaza Hebron Nicosia Europe/ Athens Bucharest Chisinau
  Helsinki Kiev Kyiv Mariehamn Nicosia Riga Sofia Tallinn Tiraspol Uzhgorod Vilnius Zaporozhye;
  EST: EST Jamaica America/ Atikokan Cancun Cayman Coral_Harbour Jamaica Panama;
  EST EDT: EST5EDT America/ Detroit Fort_Wayne Grand_Turk Indianapolis Iqaluit Louisville Montreal Nassau New_York
  Nipigon Pangnirtung Port-au-Prince Thunder_Bay Toronto America/Indiana/ Indianapolis Marengo Petersburg Vevay
  Vincennes Winamac America/Kentucky/ Louisville Monticello Canada/ Eastern US/ East-Indiana Eastern Michigan;
  GMT: GMT GMT+0 GMT-0 GMT0 Greenwich Iceland Africa/ Abidjan Accra Bamako Banjul Bissau Conakry Dakar Freetown Lome
  Monrovia Nouakchott Ouagadougou Sao_Tome Timbuktu America/ Danmarkshavn Atlantic/ Reykjavik St_Helena Etc/ GMT
  GMT+0 GMT-0 GMT0 Greenwich;
  GMT BST: GB GB-Eire Europe/ Belfast Guernsey Isle_of_Man Jersey London;
  HKT: Hongkong Asia/ Hong_Kong;
  HST: HST Pacific/ Honolulu Johnston US/ Hawaii;
  HST HDT: America/ Adak Atka US/ Aleutian;
  IST: Asia/ Calcutta Kolkata;
  IST GMT: Eire Europe/ Dublin;
  IST IDT: Israel Asia/ Jerusalem Tel_Aviv;
  JST: Japan Asia/ Tokyo;
  KST: ROK Asia/ Pyongyang Seoul;
  MET MEST: MET;
  MSK: W-SU Europe/ Kirov Moscow Simferopol Volgograd;
  MST: MST America/ Creston Dawson Dawson_Creek Fort_Nelson Hermosillo Mazatlan Phoenix Whitehorse Canada/ Yukon
  Mexico/ BajaSur US/ Arizona;
  MST MDT: MST7MDT Navajo America/ Boise Cambridge_Bay Ciudad_Juarez Denver Edmonton Inuvik Shiprock Yellowknife
  Canada/ Mountain US/ Mountain;
  NST NDT: America/ St_Johns Canada/ Newfoundland;
  NZST NZDT: NZ Antarctica/ McMurdo South_Pole Pacific/ Auckland;
  PKT: Asia/ Karachi;
  PST: Asia/ Manila;
  PST PDT: PST8PDT America/ Ensenada Los_Angeles Santa_Isabel Tijuana Vancouver Canada/ Pacific Mexico/ BajaNorte
  US/ Pacific;
  SAST: Africa/ Johannesburg Maseru Mbabane;
  SST: Pacific/ Midway Pago_Pago Samoa US/ Samoa;
  UTC: UCT UTC Universal Zulu Etc/ UCT UTC Universal Zulu;
  WAT: Africa/ Bangui Brazzaville Douala Kinshasa Lagos Libreville Luanda Malabo Ndjamena Niamey Porto-Novo;
  WET WEST: Portugal WET Atlantic/ Canary Faeroe Faroe Madeira Europe/ Lisbon;
  WIB: Asia/ Jakarta Pontianak;
  WIT: Asia/ Jayapura;
  WITA: Asia/ Makassar Ujung_Pandang`

/** The abbreviations of PostgreSQL's default set that always mean daylight-saving time. */
export const DAYLIGHT_ABBREVIATIONS = `
  acdt acsst adt aedt aesst akdt almst awsst azost bdst brst bst cadt cdt cest cetdst chadt clst edt eest eetdst
  egst fjst fnst idt kdt kgst mdt mest mesz metdst msd must ndt nzdt pdt pkst pmdt pyst sadt ulast uyst uzst wadt
  wdt wetdst wgst yekst`
