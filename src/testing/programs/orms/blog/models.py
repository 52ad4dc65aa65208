"""The models in two versions. Django keeps an enumeration as text with a check constraint."""
import os

from django.contrib.postgres.fields import ArrayField
from django.db import models
from django.db.models.functions import Lower, Now

IS_CHANGED = os.environ.get("VERSION") == "2"
Role = models.TextChoices("Role", "reader admin editor" if IS_CHANGED else "reader admin")


class Author(models.Model):
    email = models.CharField(max_length=100, unique=True, db_comment="The login")
    role = models.CharField(max_length=10, choices=Role, default="reader")
    tags = ArrayField(models.TextField(), default=list)
    profile = models.JSONField(null=True)
    balance = models.DecimalField(max_digits=20, decimal_places=2, default=0)
    joined = models.DateTimeField(db_default=Now())
    if IS_CHANGED:
        active = models.BooleanField(default=True)

    class Meta:
        constraints = [models.CheckConstraint(name="author_role", condition=models.Q(role__in=Role.values))]
        indexes = [models.Index(Lower("email"), name="author_lower_email")]


class Label(models.Model):
    name = models.SlugField(unique=IS_CHANGED)


class Post(models.Model):
    author = models.ForeignKey(Author, models.CASCADE, related_name="posts")
    labels = models.ManyToManyField(Label)
    if IS_CHANGED:
        headline = models.TextField()
        views = models.BigIntegerField(default=0)
        editor = models.ForeignKey(Author, models.SET_NULL, null=True, related_name="edited")
    else:
        title = models.TextField()
        views = models.PositiveIntegerField(default=0)

    class Meta:
        ordering = ["id"]
        indexes = [models.Index(fields=["author", "-id"], name="post_recent", condition=models.Q(id__gt=0))]
