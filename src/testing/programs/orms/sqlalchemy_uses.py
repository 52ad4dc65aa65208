"""SQLAlchemy's ORM on psycopg, with migrations that Alembic generates."""
import os
from argparse import Namespace
from contextlib import redirect_stdout
from decimal import Decimal
from io import StringIO
from pathlib import Path

import sqlalchemy as sa
from alembic import command
from alembic.config import Config
from sqlalchemy import exc, func, orm, select
from sqlalchemy.dialects.postgresql import ARRAY, JSONB, insert
from sqlalchemy.orm import mapped_column, relationship

from steps import ANN, concurrently, equal, finish, raises, step

ENV = """
from alembic import context

with context.config.attributes["engine"].connect() as connection:
    context.configure(connection, target_metadata=context.config.attributes["metadata"], compare_server_default=True)
    with context.begin_transaction():
        context.run_migrations()
"""
# Alembic detects neither renames nor new enum values.
BY_HAND = """
from alembic import op

revision, down_revision = "3", "2"

def upgrade():
    op.alter_column("posts", "title", new_column_name="headline")
    with op.get_context().autocommit_block():
        op.execute("ALTER TYPE role ADD VALUE 'editor'")

def downgrade():
    op.alter_column("posts", "headline", new_column_name="title")
"""


def define(version):
    """Version 2 adds to version 1 and changes a type. Version 3 renames a column and adds an enum value."""
    roles = ["reader", "admin"] + (["editor"] if version > 2 else [])

    class Base(orm.DeclarativeBase):
        pass

    class User(Base):
        __tablename__ = "users"
        id = mapped_column(sa.Integer, primary_key=True)
        email = mapped_column(sa.String(100), nullable=False, unique=True, comment="The login")
        role = mapped_column(sa.Enum(*roles, name="role"), server_default="reader")
        tags = mapped_column(ARRAY(sa.Text))
        profile = mapped_column(JSONB)
        balance = mapped_column(sa.Numeric(20, 2), nullable=False, server_default="0")
        joined = mapped_column(sa.DateTime(timezone=True), server_default=func.now())
        posts = relationship("Post", foreign_keys="Post.author_id", order_by="Post.id", passive_deletes="all")

    class Post(Base):
        __tablename__ = "posts"
        id = mapped_column(sa.Integer, sa.Identity(), primary_key=True)
        author_id = mapped_column(sa.ForeignKey("users.id", ondelete="CASCADE"), nullable=False)
        title = mapped_column("headline" if version > 2 else "title", sa.Text, nullable=False)
        views = mapped_column(sa.BigInteger if version > 1 else sa.Integer, server_default="0")
        labels = relationship("Label", secondary="post_labels")
        __table_args__ = (
            sa.CheckConstraint("views >= 0", name="posts_views"),
            sa.Index("posts_popular", "author_id", postgresql_where=sa.text("views > 9")),
        )
        if version > 1:
            editor_id = mapped_column(sa.ForeignKey("users.id", ondelete="SET NULL", name="posts_editor"), index=True)
            __table_args__ += (sa.UniqueConstraint(title, name="posts_title"),)

    class Label(Base):
        __tablename__ = "labels"
        name = mapped_column(sa.Text, primary_key=True)

    sa.Table(
        "post_labels",
        Base.metadata,
        sa.Column("post_id", sa.ForeignKey("posts.id", ondelete="CASCADE"), primary_key=True),
        sa.Column("name", sa.ForeignKey("labels.name"), primary_key=True),
    )
    config.attributes["metadata"] = Base.metadata
    return User, Post, Label


engine = sa.create_engine(os.environ["DATABASE_URL"].replace("postgres:", "postgresql+psycopg:"))
Session = orm.sessionmaker(engine)
with redirect_stdout(StringIO()):
    command.init(Config("alembic.ini"), "revisions")
config = Config("alembic.ini", cmd_opts=Namespace(quiet=True), attributes={"engine": engine})
Path("revisions/env.py").write_text(ENV)
User, Post, Label = define(1)

with step("migrate"):
    command.revision(config, autogenerate=True, rev_id="1")
    command.upgrade(config, "head")

with step("the new schema has no difference"):
    command.check(config)

with step("insert and read values"), Session.begin() as db:
    db.add_all([User(**ANN), bob := User(email="bob")])
    db.flush()
    equal((bob.id, bob.role, bob.balance), (2, "reader", 0))
    where = User.tags.contains(["a,b"]), User.profile["city"].astext == "Zürich"
    equal(db.execute(select(*[getattr(User, name) for name in ANN]).where(*where)).one()._asdict(), ANN)

with step("relations and pages"), Session.begin() as db:
    labels = [Label(name="db")]
    db.get(User, 1).posts = [Post(title="p1"), Post(title="p2"), Post(title="p3", labels=labels)]
    db.flush()
    db.add(Post(title="p4", author_id=2, labels=labels))
    db.flush()
    for load in orm.joinedload, orm.selectinload, orm.subqueryload:
        db.expunge_all()
        page = db.scalars(select(Post).options(load(Post.labels)).order_by(Post.id).offset(1).limit(2)).unique()
        equal([(post.title, len(post.labels)) for post in page], [("p2", 0), ("p3", 1)])
    equal(db.scalars(select(User.email).where(User.posts.any(Post.title == "p4"))).all(), ["bob"])
    streamed = db.scalars(select(Post.id).order_by(Post.id).execution_options(yield_per=3))
    equal(list(streamed), [1, 2, 3, 4])

with step("update and upsert"), Session.begin() as db:
    new = insert(User).values(email="bob", balance=Decimal("1.50"))
    upsert = new.on_conflict_do_update(index_elements=["email"], set_={"balance": User.balance + new.excluded.balance})
    equal(db.execute(upsert.returning(User.id, User.balance)).one(), (2, Decimal("1.50")))
    update = sa.update(Post).where(Post.author_id == User.id, User.role == "admin").values(views=10)
    equal(db.execute(update).rowcount, 3)

with step("upsert on a partial index"), Session.begin() as db:
    seats = sa.Table("seats", sa.MetaData(), sa.Column("email", sa.Text), sa.Column("state", sa.String(9)))
    sa.Index("live_seats", seats.c.email, unique=True, postgresql_where=seats.c.state == "live")
    seats.create(db.connection())
    new = insert(seats).values(email="ann", state="live")
    upsert = new.on_conflict_do_nothing(index_elements=["email"], index_where=seats.c.state == "live")
    # psycopg prepares a statement at its sixth execution.
    equal([len(db.execute(upsert.returning(seats.c.email)).all()) for _ in range(8)], [1] + [0] * 7)
    seats.drop(db.connection())

with step("constraint errors"):
    for row, constraint in [
        (User(email="ann"), "users_email_key"),
        (Post(title="x", author_id=99), "posts_author_id_fkey"),
        (Post(title="x", author_id=1, views=-1), "posts_views"),
    ]:
        with raises(exc.IntegrityError, constraint), Session.begin() as db:
            db.add(row)

with step("nested transactions"):
    names = select(Label.name).order_by(Label.name)
    with Session.begin() as db, Session() as other:
        db.add(Label(name="outer"))
        with raises(exc.IntegrityError), db.begin_nested():
            db.execute(insert(Label).values(name="lost"))
            db.add(Label(name="db"))
        with db.begin_nested():
            db.add(Label(name="inner"))
        equal(other.scalars(names).all(), ["db"])
    with Session(bind=engine.execution_options(isolation_level="SERIALIZABLE")) as db:
        db.execute(insert(Label).values(name="lost"))
        db.rollback()
        equal(db.scalars(names).all(), ["db", "inner", "outer"])

with step("row locks"):

    def increment():
        with Session.begin() as db, Session() as other:
            db.get(Post, 1, with_for_update=True).views += 1
            with raises(exc.OperationalError, "could not obtain lock"):
                other.get(Post, 1, with_for_update={"nowait": True})

    concurrently(4, increment)
    with Session() as db:
        equal(db.get(Post, 1).views, 14)

with step("change the schema"):
    define(2)
    command.revision(config, autogenerate=True, rev_id="2")
    Path("revisions/versions/3.py").write_text(BY_HAND)
    command.upgrade(config, "head")
    User, Post, Label = define(3)
    with Session.begin() as db:
        db.get(User, 2).role = "editor"
        db.get(Post, 1).editor_id = 2
    with raises(exc.IntegrityError, "posts_title"), Session.begin() as db:
        db.add(Post(title="p1", author_id=1))

with step("the changed schema has no difference"):
    command.check(config)

with step("reflection"):
    inspector = sa.inspect(engine)
    equal([(enum["name"], enum["labels"]) for enum in inspector.get_enums()], [("role", ["reader", "admin", "editor"])])
    equal([check["sqltext"] for check in inspector.get_check_constraints("posts")], ["views >= 0"])
    posts = sa.Table("posts", sa.MetaData(), autoload_with=engine)
    equal(sorted(key.ondelete for key in posts.foreign_keys), ["CASCADE", "SET NULL"])
    equal((posts.c.id.identity.start, str(posts.c.views.type)), (1, "BIGINT"))

with step("cascades"), Session.begin() as db:
    db.delete(db.get(User, 2))
    equal(db.scalars(select(Post.editor_id)).all(), [None, None, None])
    equal(db.scalars(select(Post.title).join(Post.labels)).all(), ["p3"])

with step("roll migrations back"):
    command.downgrade(config, "base")
    equal(sa.inspect(engine).get_table_names(), ["alembic_version"])

finish()
