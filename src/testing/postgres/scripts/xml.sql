-- The type xml.
SELECT t, xml_is_well_formed(t), xml_is_well_formed_document(t) FROM unnest(ARRAY['', 'a', '<a/>', ' <a b="1" c=''&lt;''>é</a> ',
  '<a/><b/>', '<a>', '</a>', '<a></b>', '<a b=1/>', '<a b="1" b="2"/>', '<a b="1"c="2"/>', '<a b="<"/>', '<1/>', '<p:a/>',
  'a & b', '&x;', '&#65;&#x1F600;', '&#0;', '&#xD800;', ']]>', '<a><![CDATA[<&]]></a>', '<![CDATA[', '<!-- a -- b -->',
  '<!-- a --><a/><?p q?>', '<?xml version="1.0"?><a/>', ' <?xml version="1.0"?><a/>', '<?xml?><a/>', '<?xml-style a?><a/>',
  '<?xml version="1.0" standalone="maybe"?><a/>', '<!DOCTYPE a><a/>', '<!DOCTYPE a><a/><b/>', 'a<!DOCTYPE a><a/>',
  '<!DOCTYPE a [<!ELEMENT a ANY><!ATTLIST a b CDATA ">"><!ENTITY e "x">]><a>&e;</a>', '<!DOCTYPE a [<!ENTITY e "x">]><a>&f;</a>',
  '<!DOCTYPE a [x]><a/>', '<!DOCTYPE a SYSTEM "a.dtd"><a>&e;</a>', E'<a>\x01</a>']) t;
--> t text | xml_is_well_formed boolean | xml_is_well_formed_document boolean
--> &#0; | f | f
--> &#65;&#x1F600; | t | f
--> &#xD800; | f | f
--> &x; | f | f
--> ' <?xml version=\"1.0\"?><a/>' | f | f
--> ' <a b=\"1\" c='&lt;'>é</a> ' | t | t
--> '' | t | f
--> <!-- a -- b --> | f | f
--> <!-- a --><a/><?p q?> | t | t
--> <!DOCTYPE a SYSTEM "a.dtd"><a>&e;</a> | t | t
--> <!DOCTYPE a [<!ELEMENT a ANY><!ATTLIST a b CDATA ">"><!ENTITY e "x">]><a>&e;</a> | t | t
--> <!DOCTYPE a [<!ENTITY e "x">]><a>&f;</a> | f | f
--> <!DOCTYPE a [x]><a/> | f | f
--> <!DOCTYPE a><a/> | t | t
--> <!DOCTYPE a><a/><b/> | f | f
--> <![CDATA[ | f | f
--> </a> | f | f
--> <1/> | f | f
--> <?xml version="1.0" standalone="maybe"?><a/> | f | f
--> <?xml version="1.0"?><a/> | t | t
--> <?xml-style a?><a/> | t | t
--> <?xml?><a/> | f | f
--> <a b="1" b="2"/> | f | f
--> <a b="1"c="2"/> | f | f
--> <a b="<"/> | f | f
--> <a b=1/> | f | f
--> <a/> | t | t
--> <a/><b/> | t | f
--> <a></a> | f | f
--> <a> | f | f
--> <a><![CDATA[<&]]></a> | t | t
--> <a></b> | f | f
--> <p:a/> | t | t
--> ]]> | f | f
--> a & b | f | f
--> a | t | f
--> a<!DOCTYPE a><a/> | f | f
SELECT '<a>'::xml;
--> error 2200N
SELECT XMLPARSE(DOCUMENT 'a');
--> error 2200M
SELECT XMLPARSE(CONTENT 'a<b/>' STRIP WHITESPACE), XMLPARSE(DOCUMENT '<a> </a>' PRESERVE WHITESPACE), XMLPARSE(CONTENT NULL), xml '<a/>', xml('a'::text);
--> xmlparse xml | xmlparse xml | xmlparse xml | xml xml | xml xml
--> a<b/> | <a> </a> | NULL | <a/> | a
CREATE TABLE note (id int PRIMARY KEY, body xml, whole xml CHECK (whole IS DOCUMENT) DEFAULT XMLPARSE(DOCUMENT '<a/>'));
INSERT INTO note VALUES (1, E'<?xml version="1.0" encoding="UTF-8"?>\n<a/>'), (2, 'a'), (3, NULL),
  (4, '<?xml version=''1.1'' standalone=''yes''?><a/>'), (5, '<!DOCTYPE a [<!ENTITY e "x">]><a>&e;</a>');
--> INSERT 0 5
INSERT INTO note VALUES (6, 'a', 'a');
--> error 23514
INSERT INTO note VALUES (6, 'a'::text);
--> error 42804
SELECT id, body, body::text AS text, body IS DOCUMENT, body IS NOT DOCUMENT, XMLSERIALIZE(CONTENT body AS text), to_json(body) FROM note;
--> id integer | body xml | text text | ?column? boolean | ?column? boolean | xmlserialize text | to_json json
--> 1 | <a/> | '<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<a/>' | t | f | '<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<a/>' | "<a/>"
--> 2 | a | a | f | t | a | "a"
--> 3 | NULL | NULL | NULL | NULL | NULL | NULL
--> 4 | <?xml version="1.1" standalone="yes"?><a/> | <?xml version='1.1' standalone='yes'?><a/> | t | f | <?xml version='1.1' standalone='yes'?><a/> | "<?xml version=\"1.1\" standalone=\"yes\"?><a/>"
--> 5 | <!DOCTYPE a [<!ENTITY e "x">]><a>&e;</a> | <!DOCTYPE a [<!ENTITY e "x">]><a>&e;</a> | t | f | <!DOCTYPE a [<!ENTITY e "x">]><a>&e;</a> | "<!DOCTYPE a [<!ENTITY e \"x\">]><a>&e;</a>"
SELECT XMLSERIALIZE(DOCUMENT body AS text) FROM note;
--> error 2200L
SELECT XMLSERIALIZE(CONTENT body AS char(3)), XMLSERIALIZE(DOCUMENT whole AS varchar) FROM note WHERE id = 2;
--> xmlserialize character(3) | xmlserialize character varying
--> 'a  ' | <a/>
SELECT XMLSERIALIZE(CONTENT whole AS varchar(3)) FROM note;
--> error 22001
SELECT XMLSERIALIZE(CONTENT whole AS int) FROM note;
--> error 42846
SELECT xmlagg(body ORDER BY id), xmlagg(body) FILTER (WHERE id = 4), xmlagg(body) FILTER (WHERE id = 3) FROM note WHERE id < 5;
--> xmlagg xml | xmlagg xml | xmlagg xml
--> <a/>a<a/> | <?xml version="1.1" standalone="yes"?><a/> | NULL
UPDATE note SET body = (body::text || '<')::xml;
--> error 2200N
UPDATE note SET body = XMLPARSE(CONTENT body::text || '<b/>') WHERE id = 2 RETURNING body;
--> body xml
--> a<b/>
SELECT body = body FROM note;
--> error 42883
SELECT body FROM note ORDER BY body;
--> error 42883
CREATE INDEX ON note (body);
--> error 42704
CREATE VIEW shown AS SELECT XMLSERIALIZE(DOCUMENT whole AS text), XMLPARSE(CONTENT 'a'), body IS DOCUMENT AS is FROM note;
SELECT pg_get_viewdef('shown'), pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'note_whole_check';
--> pg_get_viewdef text | pg_get_constraintdef text
--> ' SELECT XMLSERIALIZE(DOCUMENT note.whole AS text) AS \"xmlserialize\",\n    XMLPARSE(CONTENT 'a'::text STRIP WHITESPACE) AS \"xmlparse\",\n    note.body IS DOCUMENT AS \"is\"\n   FROM note;' | CHECK (whole IS DOCUMENT)
SELECT xml_is_well_formed_content(repeat('<a>', 200) || repeat('</a>', 200)), xml_is_well_formed(repeat('<a>', 50000));
--> xml_is_well_formed_content boolean | xml_is_well_formed boolean
--> t | f
SELECT xpath('/a', body) FROM note;
--> refused
SELECT XMLELEMENT(NAME a);
--> refused
