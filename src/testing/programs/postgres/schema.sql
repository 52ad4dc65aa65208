CREATE TYPE mood AS ENUM ('sad', 'happy');
CREATE TABLE people (id serial PRIMARY KEY, email varchar(50) NOT NULL UNIQUE, age integer CHECK (age >= 0));
INSERT INTO people (email) VALUES ('ann@example.com');
CREATE TABLE counted (id serial PRIMARY KEY, n integer NOT NULL);
