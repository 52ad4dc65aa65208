"""Django's ORM on psycopg, with its management commands. The application is in blog/."""
import os
import subprocess
import sys
from decimal import Decimal

import django

from steps import ANN, concurrently, equal, finish, raises, step

os.environ["DJANGO_SETTINGS_MODULE"] = "blog.settings"
django.setup()

from django.contrib import auth
from django.contrib.sessions.backends.db import SessionStore
from django.db import IntegrityError, connection, transaction
from django.db.models import Count, F, OuterRef, Subquery, Sum
from django.db.models.functions import TruncMonth

from blog.models import Author, Label, Post
from django_search import run_search_steps

USE_CHANGED_MODELS = """
from django.db.models import F
Author.objects.filter(email="bob", active=True).update(role="editor")
Post.objects.filter(headline="p1").update(editor=2, views=F("views") + 2**40)
Author.objects.get(role="editor").delete()
print(Post.objects.values_list("views", "editor")[0], Post.objects.count(), Post.labels.through.objects.count())
Post.objects.update(views=0)
"""


def manage(*args, version=1, answers=""):
    command = [sys.executable, "-m", "django", *args]
    env = {**os.environ, "VERSION": str(version)}
    done = subprocess.run(command, env=env, input=answers, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    assert done.returncode == 0, done.stdout[-1500:]
    return done.stdout


def describe():
    """The columns and constraints of the application's tables, without the names that Django generates."""
    with connection.cursor() as cursor:
        return {
            table: (
                sorted(connection.introspection.get_table_description(cursor, table)),
                sorted(map(str, connection.introspection.get_constraints(cursor, table).values())),
            )
            for table in connection.introspection.table_names()
            if table.startswith("blog_")
        }


with step("migrate auth, sessions and the application"):
    manage("makemigrations", "blog")
    manage("migrate")

with step("users, permissions and sessions"):
    user = auth.get_user_model().objects.create_user("ann", password="secret")
    user.groups.create(name="writers").permissions.add(auth.models.Permission.objects.get(codename="add_post"))
    equal(auth.authenticate(username="ann", password="secret").get_all_permissions(), {"blog.add_post"})
    session = SessionStore()
    session["cart"] = [1, 2]
    session.save()
    equal(SessionStore(session.session_key)["cart"], [1, 2])

with step("insert and read values"):
    ann, bob = Author.objects.bulk_create([Author(**ANN), Author(email="bob")])
    equal((bob.id, bob.joined > ann.joined), (2, True))
    found = Author.objects.filter(tags__contains=["a,b"], profile__city="Zürich", email__iexact="ANN")
    equal(found.filter(joined__hour=13).values(*ANN).get(), ANN)
    equal(found.annotate(month=TruncMonth("joined")).get().month.isoformat(), "2024-02-01T00:00:00+01:00")

with step("relations and pages"):
    posts = Post.objects.bulk_create(Post(author_id=id, title=f"p{at + 1}") for at, id in enumerate([1, 1, 1, 2]))
    Label.objects.create(name="db").post_set.set(posts[2:])
    page = Post.objects.select_related("author").prefetch_related("labels")[1:3]
    equal([(post.title, post.author.email, post.labels.count()) for post in page], [("p2", "ann", 0), ("p3", "ann", 1)])
    latest = Subquery(Post.objects.filter(author=OuterRef("id")).order_by("-id").values("title")[:1])
    equal(list(Author.objects.order_by("id").values_list(Count("posts"), latest)), [(3, "p3"), (1, "p4")])
    equal([post.id for post in Post.objects.iterator(chunk_size=3)], [1, 2, 3, 4])

with step("update and upsert"):
    merge = {"update_conflicts": True, "unique_fields": ["email"], "update_fields": ["balance"]}
    equal(Author.objects.bulk_create([Author(email="bob", balance=Decimal("1.50"))], **merge)[0].id, 2)
    bob, is_new = Author.objects.update_or_create(email="bob", defaults={"tags": ["new"]})
    equal((bob.balance, is_new), (Decimal("1.50"), False))
    equal(Post.objects.filter(author__role="admin").update(views=F("views") + 10), 3)
    equal(Post.objects.bulk_update([Post(id=3, views=1), Post(id=4, views=2)], ["views"]), 2)
    equal(Post.objects.aggregate(total=Sum("views")), {"total": 23})

with step("constraint errors and deferred keys"):
    with raises(IntegrityError, "blog_author_email_key"):
        Author.objects.create(email="ann")
    with raises(IntegrityError, "author_role"):
        Author.objects.create(email="cy", role="editor")
    with raises(IntegrityError, "Key (author_id)=(99) is not present"), transaction.atomic():
        orphan = Post.objects.create(author_id=99, title="x")
    assert orphan.id is not None
    with transaction.atomic():
        Post.objects.create(author_id=99, title="x")
        Author.objects.create(id=99, email="late")
    equal(Author.objects.get(id=99).delete()[0], 2)

with step("nested transactions"):
    with transaction.atomic():
        Label.objects.create(name="outer")
        with raises(IntegrityError), transaction.atomic():
            Label.objects.create(name="lost")
            Author.objects.create(email="ann")
        Label.objects.get_or_create(name="inner")
    with raises(ZeroDivisionError), transaction.atomic():
        Label.objects.create(name="lost")
        raise ZeroDivisionError
    equal(sorted(Label.objects.values_list("name", flat=True)), ["db", "inner", "outer"])

with step("row locks"):

    def increment():
        with transaction.atomic():
            post = Post.objects.select_related("author").select_for_update(of=["self"]).get(id=1)
            post.views += 1
            post.save()
        connection.close()

    concurrently(4, increment)
    equal(Post.objects.get(id=1).views, 14)

with step("introspect"):
    created = describe()
    equal(sorted(created), ["blog_author", "blog_label", "blog_post", "blog_post_labels"])

with step("change the schema"):
    assert "Rename field title on post to headline" in manage("makemigrations", version=2, answers="y\n")
    manage("migrate", version=2)
    manage("makemigrations", "--check", version=2)

with step("cascades"):
    equal(manage("shell", "--verbosity=0", "--command", USE_CHANGED_MODELS, version=2), f"({2**40 + 14}, None) 3 1\n")

with step("inspectdb"):
    models = manage("inspectdb", version=2)
    for line in [
        "id = models.BigAutoField(primary_key=True)",
        "email = models.CharField(unique=True, max_length=100, db_comment='The login')",
        "profile = models.JSONField(blank=True, null=True)",
        "balance = models.DecimalField(max_digits=20, decimal_places=2)",
        "name = models.CharField(unique=True, max_length=50)",
        "author = models.ForeignKey(BlogAuthor, models.DO_NOTHING)",
        "views = models.BigIntegerField()",
        "unique_together = (('post', 'label'),)",
    ]:
        assert line in models, f"{line} is missing from\n{models}"

with step("the test database"):
    assert "Ran 4 tests" in manage("test", "blog", "--noinput", version=2)

with step("roll a migration back and find no difference"):
    manage("migrate", "blog", "0001", version=2)
    equal(describe(), created)

with step("flush"):
    manage("flush", "--noinput")
    equal((Post.objects.count(), Author.objects.create(email="ann").id), (0, 1))

run_search_steps()
finish()
